#include "control/cluster/join/join_messages.h"

#include <stdlib.h>

#include "config/file/keys/address.h"
#include "core/base/container.h"
#include "core/codec/base64.h"
#include "core/codec/json/json_access.h"
#include "core/credentials/secret_hmac.h"

enum { CSR_MAX = 64 * 1024, HOST_MAX = 255 };

/* HMAC input: a prefix, then the values of the named members. */
struct hmac_input {
    struct str parts[6];
    size_t n;
};

static struct hmac_input hmac_input_of(const json_t *object, const char *const *names, size_t n,
                                       struct str prefix)
{
    struct hmac_input c = {.parts = {prefix}, .n = 1};
    assert(n < ARRAY_LEN(c.parts));
    for (size_t i = 0; i < n; i++)
        c.parts[c.n++] = json_text_member(object, names[i]);
    return c;
}

static const char *const request_members[] = {"cluster", "node_id", "host", "order"};
static const char *const response_members[] = {"authority", "certificate", "members"};

static struct hmac_input request_hmac_input(const json_t *request)
{
    return hmac_input_of(request, request_members, ARRAY_LEN(request_members), STR("ask"));
}

/* The request's HMAC is the prefix, which binds the response to that request. */
static struct hmac_input response_hmac_input(const json_t *response, const json_t *request)
{
    return hmac_input_of(response, response_members, ARRAY_LEN(response_members),
                         json_text_member(request, "proof"));
}

static void sign(const struct join_messages *self, json_t *object, const struct hmac_input *c)
{
    char mac[SECRET_HMAC_SIZE];
    secret_hmac_sign(str_of(self->token), c->parts, c->n, mac);
    json_put(object, "proof", json_string(mac));
}

static bool verify(const struct join_messages *self, const json_t *object,
                   const struct hmac_input *c)
{
    return secret_hmac_verify(str_of(self->token), c->parts, c->n,
                              json_text_member(object, "proof"));
}

void join_messages_sign_response(const struct join_messages *self, const json_t *request,
                                 json_t *response)
{
    const struct hmac_input hmac_input = response_hmac_input(response, request);
    sign(self, response, &hmac_input);
}

bool join_messages_verify_response(const struct join_messages *self, const json_t *request,
                                   const json_t *response)
{
    const struct hmac_input hmac_input = response_hmac_input(response, request);
    return verify(self, response, &hmac_input);
}

json_t *join_messages_create_request(const struct join_messages *self, struct str csr)
{
    struct buf text;
    buf_init(&text, 2 * (size_t)CSR_MAX);
    const bool fits = base64_encode(&text, csr);
    assert(fits);
    (void)fits;
    json_t *request =
        json_pack("{s:s, s:s, s:s, s:o}", "cluster", self->cluster, "node_id", self->node, "host",
                  self->host, "order", json_text_string(buf_str(&text)));
    buf_finish(&text);
    const struct hmac_input hmac_input = request_hmac_input(request);
    sign(self, request, &hmac_input);
    json_put_bool(request, "is_new", self->is_new);
    return request;
}

enum err_code join_messages_check_request(const struct join_messages *self, const json_t *request,
                                          bool is_local, struct err *e)
{
    if (self->token[0] == '\0' && !(is_local && address_is_loopback(str_of(self->host)))) {
        return err_set(
            e, ERR_FORBIDDEN,
            "this cluster has no cluster.token: only servers on the same machine can join it, if "
            "they run as root or as the same user");
    }
    const struct hmac_input hmac_input = request_hmac_input(request);
    if (!verify(self, request, &hmac_input))
        return err_set(e, ERR_FORBIDDEN, "cluster.token does not match this cluster's token");
    if (!str_eq(json_text_member(request, "cluster"), str_of(self->cluster)))
        return err_set(e, ERR_CONFLICT, "this is the cluster \"%s\", not \"%.*s\"", self->cluster,
                       STR_ARG(json_text_member(request, "cluster")));
    if (str_eq(json_text_member(request, "node_id"), str_of(self->node))) {
        return err_set(
            e, ERR_CONFLICT,
            "the contacted member is also named \"%s\": each node needs a unique node_id",
            self->node);
    }
    return ERR_OK;
}

json_t *join_messages_create_response(const struct join_messages *self,
                                      const struct cluster_files *files, struct str members,
                                      const json_t *request, bool is_local, struct err *e)
{
    struct buf csr;
    char *cert = NULL;
    json_t *response = NULL;
    if (join_messages_check_request(self, request, is_local, e) != ERR_OK)
        return NULL;
    const struct str host = json_text_member(request, "host");
    const struct str node = json_text_member(request, "node_id");
    buf_init(&csr, CSR_MAX);
    if (host.len == 0 || host.len > HOST_MAX || node.len == 0 ||
        !base64_decode(&csr, json_text_member(request, "order"), NULL)) {
        (void)err_set(e, ERR_INVALID, "node_id, host and order are required");
    } else if (cluster_files_sign(files, buf_str(&csr), node.p, host.p, &cert, e) == ERR_OK) {
        response = json_pack("{s:s, s:s, s:o}", "authority", files->ca_cert, "certificate", cert,
                             "members", json_text_string(members));
        join_messages_sign_response(self, request, response);
    }
    buf_finish(&csr);
    free(cert);
    return response;
}

enum err_code join_messages_read_response(const struct join_messages *self,
                                          struct cluster_files *files, const json_t *request,
                                          const json_t *response, struct err *e)
{
    if (!join_messages_verify_response(self, request, response))
        return err_set(e, ERR_FORBIDDEN,
                       "cannot authenticate the join response: cluster.token does not match");
    return cluster_files_save_admission(files, json_text_member(response, "authority"),
                                        json_text_member(response, "certificate"),
                                        json_text_member(response, "members"), e);
}
