#include "core/base/now.h"
#include "core/shm/node_segment.h"
#include "core/shm/node_verified.h"
#include "proxy/request/fixture.h"

/* The fake store that the proxy reads. */
static struct state {
    const char *document; /* returned for every id; NULL: not found */
    uint64_t revision;
    unsigned lookups;
    unsigned revision_calls;
    unsigned rounds;         /* of the caller leases */
    script_state_done reply; /* of the call to control */
    void *reply_user;
} state;

static enum err_code read_stored(void *user, const struct model_ref *ref, struct buf *out)
{
    (void)user;
    assert_int_equal(ref->kind, MODEL_DOCUMENT);
    assert_str(ref->ns, "default");
    assert_str(ref->collection, "c");
    state.lookups++;
    return state.document != NULL && buf_add(out, str_of(state.document)) ? ERR_OK : ERR_NOT_FOUND;
}

static uint64_t revision(void *user, struct str key)
{
    (void)user;
    (void)key;
    state.revision_calls++;
    return state.revision;
}

static uint64_t callers_revision(void *user)
{
    (void)user;
    state.rounds++;
    return state.revision;
}

static void setup(struct fixture *f)
{
    struct proxy_options options = fixture_options;
    options.read_resource = read_stored;
    options.revision = revision;
    options.callers_revision = callers_revision;
    state = (struct state){.document = "{\"data\":{\"caller\":\"acme\"}}", .revision = 1};
    fixture_init(f, &options);
    fixture_put(f, MODEL_SERVICE, "{'name':'s','urls':['http://up.example'],'retries':0}");
    fixture_put(f, MODEL_ROUTE,
                "{'name':'r','paths':['/r'],'methods':['GET'],'service':'s','policies':"
                "{'auth':{'credentials':'c','key':{},'groups':['g']}}}");
    fixture_put(f, MODEL_ROUTE,
                "{'name':'all','paths':['/all'],'methods':['GET'],'service':'s','policies':"
                "{'auth':{'credentials':'c','key':{}}}}");
}

static struct exchange *client_request(struct fixture *f, const char *target, const char *key)
{
    return fixture_send(f, &(struct client_request){.target = target, .headers = {key}});
}

static void serve(struct fixture *f, const char *target)
{
    struct exchange *x = client_request(f, target, "X-Api-Key: k");
    fixture_reply(fixture_upstream(f), 200, "ok");
    (void)exchange_mem_run(x);
    assert_int_equal(fixture_status(x), 200);
}

/* Routes share a cached credential until its revision changes. */
static void test_key_lookup_is_cached(void **unused)
{
    (void)unused;
    struct fixture f;
    setup(&f);
    serve(&f, "/all");
    serve(&f, "/all");
    assert_int_equal(state.lookups, 1);
    assert_error(client_request(&f, "/r", "X-Api-Key: k"), 403, "group_required");
    assert_int_equal(state.lookups, 1);
    state.revision++;
    serve(&f, "/all");
    assert_int_equal(state.lookups, 2);
    state.document = NULL;
    state.revision++;
    assert_error(client_request(&f, "/all", "X-Api-Key: k"), 401, "key_invalid");
    assert_error(client_request(&f, "/all", "X-Api-Key: k"), 401, "key_invalid");
    assert_int_equal(state.lookups, 4);
    fixture_finish(&f);
}

static void test_expired_key_is_rejected(void **unused)
{
    (void)unused;
    struct fixture f;
    setup(&f);
    state.document = "{\"data\":{\"caller\":\"acme\",\"expires\":\"2001-01-01T00:00:00Z\"}}";
    assert_error(client_request(&f, "/all", "X-Api-Key: k"), 401, "key_invalid");
    assert_error(client_request(&f, "/all", NULL), 401, "credential_required");
    fixture_no_upstream(&f);
    fixture_finish(&f);
}

static void test_idle_stream_is_checked_only_after_a_change(void **unused)
{
    (void)unused;
    struct fixture f;
    setup(&f);
    struct exchange *x = client_request(&f, "/all", "X-Api-Key: k");
    struct exchange *up = fixture_upstream(&f);
    fixture_head(up, 200, HTTP_LENGTH_UNKNOWN, NULL);
    (void)exchange_mem_run(up);
    assert_int_equal(fixture_status(x), 200);
    fixture_wait(&f, state.rounds >= 1);
    fixture_wait(&f, state.rounds >= 2);
    state.revision_calls = 0;
    fixture_wait(&f, state.rounds >= 3);
    assert_int_equal(state.revision_calls, 0);
    assert_int_equal(state.lookups, 1);
    assert_false(x->reset_done);
    state.document = NULL;
    state.revision++;
    fixture_wait(&f, state.rounds >= 4);
    assert_true(x->reset_done);
    fixture_finish(&f);
}

/* 400 credentials of 100 KB exceed the cache. */
static void test_cache_is_bounded(void **unused)
{
    (void)unused;
    static char large[100 * 1024];
    struct fixture f;
    setup(&f);
    (void)snprintf(large, sizeof(large), "{\"data\":{\"caller\":\"%*s\"}}", 100000, "");
    state.document = large;
    for (int i = 0; i <= 401; i++) {
        char header[32];
        (void)snprintf(header, sizeof(header), "X-Api-Key: k%d", i == 400 ? 399 : i % 401);
        assert_error(client_request(&f, "/r", header), 403, "group_required");
        exchange_mem_destroy(f.requests[--f.request_count]);
    }
    assert_int_equal(state.lookups, 401); /* k399 is cached, and k0 no longer */
    fixture_finish(&f);
}

/* Two Ed25519 keys, and tokens that the first one signed: with the kid "k", and with another. */
#define FIRST_KEY  "l68Bs2mMTrPfDJ_yFUr7i4g1YwgmJLBiB35PGPlxEKk"
#define SECOND_KEY "GF46i12jY_Euos8onQqcAcRCX_61i8a8JHzptWuHSLs"
#define TOKEN                                                                                      \
    "eyJhbGciOiJFZERTQSIsImtpZCI6ImsifQ.eyJpc3MiOiJodHRwczovL2kiLCJhdWQiOiJhIiwiZXhwI"             \
    "joxMDAwMDAwMDAwMDB9.Nonx1F939zvJwM5rxnOApudbWUwqtuDf3j0zzN6XY8ayxVBewhhmTiiGLAjM"             \
    "InCCaQx2qiw09TuIDqizXTC9Bw"
#define TOKEN_OF_NEW_KID                                                                           \
    "eyJhbGciOiJFZERTQSIsImtpZCI6Im5ldyJ9.eyJpc3MiOiJodHRwczovL2kiLCJhdWQiOiJhIiwiZXh"             \
    "wIjoxMDAwMDAwMDAwMDB9.ThwbyZ0uCVfmTDJnr5IdyV-lfbJV1lVn-IS2ftbYrEXigLBqxmIwuVPavR"             \
    "hNJB6m-E0Gwj9VKethzNRmvp7CDQ"

static void call_control(void *user, uint64_t op, struct str args, script_state_done done,
                         void *done_user)
{
    (void)user;
    (void)op;
    (void)args;
    state.reply = done;
    state.reply_user = done_user;
}

static void send_jwks(struct fixture *f, struct exchange *waiting, const char *key)
{
    char text[256];
    (void)snprintf(text, sizeof(text),
                   "{\"fetchedAt\":%lld,\"keys\":[{\"kty\":\"OKP\",\"crv\":\"Ed25519\","
                   "\"kid\":\"k\",\"x\":\"%s\"}]}",
                   (long long)now_wall_ms(), key);
    state.reply(state.reply_user, str_of(text), NULL);
    fixture_run_tasks(f);
    (void)exchange_mem_run(waiting);
}

/* The route requires a group, so 403 means that the signature was accepted. */
static void start_worker(struct fixture *f, struct node_segment *node)
{
    struct proxy_options options = fixture_options;
    options.node = node;
    options.call_control = call_control;
    fixture_init(f, &options);
    fixture_put(f, MODEL_SERVICE, "{'name':'s','urls':['http://up.example']}");
    fixture_put(f, MODEL_ROUTE,
                "{'name':'r','paths':['/r'],'methods':['GET'],'service':'s','policies':"
                "{'auth':{'jwt':{'issuer':'https://i','audience':'a'},'groups':['g']}}}");
    struct exchange *x = client_request(f, "/r", "Authorization: Bearer " TOKEN);
    send_jwks(f, x, FIRST_KEY);
    assert_error(x, 403, "group_required");
}

static void test_signature_is_cached_for_the_node_and_its_keys(void **unused)
{
    (void)unused;
    const struct node_segment_options options = {.workers = 1};
    struct node_segment *node = NULL;
    struct fixture f;
    int fd = -1;
    assert_int_equal(node_segment_create(&options, &fd, &node, NULL), ERR_OK);
    const void *table = node_segment_verified(node)->slots;
    char *before = calloc(1, node_verified_size());
    start_worker(&f, node);
    fixture_finish(&f);
    assert_true(memcmp(before, table, node_verified_size()) != 0);
    memcpy(before, table, node_verified_size());
    start_worker(&f, node); /* a verification would write a later expiry */
    assert_true(memcmp(before, table, node_verified_size()) == 0);

    struct exchange *x = client_request(&f, "/r", "Authorization: Bearer " TOKEN_OF_NEW_KID);
    send_jwks(&f, x, SECOND_KEY);
    assert_error(x, 401, "token_invalid");
    assert_error(client_request(&f, "/r", "Authorization: Bearer " TOKEN), 401, "token_invalid");
    fixture_finish(&f);
    free(before);
    node_segment_unmap(node);
    (void)close(fd);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_key_lookup_is_cached),
        cmocka_unit_test(test_expired_key_is_rejected),
        cmocka_unit_test(test_idle_stream_is_checked_only_after_a_change),
        cmocka_unit_test(test_cache_is_bounded),
        cmocka_unit_test(test_signature_is_cached_for_the_node_and_its_keys),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
