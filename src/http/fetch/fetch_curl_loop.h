/* libcurl event loop adapter: runs libcurl's sockets and timer on our loop. */
#ifndef HTTP_FETCH_FETCH_CURL_LOOP_H
#define HTTP_FETCH_FETCH_CURL_LOOP_H

#include <curl/curl.h>
#include <stdint.h>

struct fetch_curl_loop;
struct loop;

/* Called when a transfer has finished and was removed. owner is its CURLOPT_PRIVATE. The callback
 * must not call libcurl. */
typedef void (*fetch_curl_loop_fn)(void *owner, CURLcode result);

/* idle_max limits the idle connections. */
struct fetch_curl_loop *fetch_curl_loop_create(struct loop *loop, uint32_t idle_max,
                                               fetch_curl_loop_fn done);

/* No transfer may be left. */
void fetch_curl_loop_destroy(struct fetch_curl_loop *l);

void fetch_curl_loop_add(struct fetch_curl_loop *l, CURL *easy);
void fetch_curl_loop_remove(struct fetch_curl_loop *l, CURL *easy);

#endif
