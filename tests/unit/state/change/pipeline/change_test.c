#include "state/change/fixture.h"

static void test_put_is_stored_logged_and_served(void **state)
{
    struct fixture *f = *state;
    struct answer *a = &f->last;
    struct change_item item =
        put_item(MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"]}", "");
    submit(f, &item, 1, a);
    wait_for(a);
    assert_int_equal(a->error.code, ERR_OK);
    assert_int_equal(a->revision, 1);
    assert_true(a->created);
    assert_string_equal(text_of(a->stored, "name"), "s");
    assert_string_equal(text_of(a->stored, "namespace"), "default");
    finish(a);
    assert_int_equal(f->published, 1);
    assert_int_equal(f->served, 1);

    (void)put(f, MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://b\"]}");
    assert_int_equal(a->revision, 2);
    assert_false(a->created);
    json_t *entry = log_entry(f, 2);
    assert_string_equal(text_of(entry, "author"), "ann");
    assert_string_equal(text_of(entry, "source"), "admin");
    assert_string_equal(text_of(entry, "command"), "put");
    assert_string_equal(text_of(entry, "cmd"), "add_service");
    assert_string_equal(text_of(entry, "resource"), "service");
    assert_string_equal(text_of(entry, "namespace"), "default");
    assert_string_equal(text_of(entry, "name"), "s");
    assert_int_equal(strlen(text_of(entry, "time")), 24);
    assert_int_equal(json_integer_value(json_object_get(entry, "revision")), 2);
    const json_t *before = json_object_get(json_object_get(entry, "before"), "urls");
    const json_t *after = json_object_get(json_object_get(entry, "after"), "urls");
    assert_string_equal(json_string_value(json_array_get(before, 0)), "http://a");
    assert_string_equal(json_string_value(json_array_get(after, 0)), "http://b");
    json_t *first = log_entry(f, 1);
    assert_null(json_object_get(first, "before"));
    assert_true(strcmp(text_of(first, "id"), text_of(entry, "id")) < 0);
    json_decref(first);
    json_decref(entry);

    must(del(f, MODEL_SERVICE, "default", "s"));
    assert_false(is_stored(f, "service/default/s"));
    entry = log_entry(f, 3);
    assert_string_equal(text_of(entry, "cmd"), "delete_service");
    assert_non_null(json_object_get(entry, "before"));
    assert_null(json_object_get(entry, "after"));
    json_decref(entry);
}

static void test_references_are_checked_all_at_once(void **state)
{
    struct fixture *f = *state;
    const struct answer *a =
        put(f, MODEL_ROUTE,
            "{\"name\":\"r\",\"namespace\":\"n\",\"paths\":[\"/a\"],\"methods\":["
            "\"GET\"],\"service\":\"s\",\"modules\":[\"a\",\"b\"]}");
    rejected(a, ERR_INVALID, "namespace: namespace not found: n (and 3 more problems)");
    assert_string_equal(a->problems, "namespace: namespace not found: n\n"
                                     "service: service not found: s\n"
                                     "modules[0]: module not found: a\n"
                                     "modules[1]: module not found: b\n");
    a = put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":1}");
    rejected(a, ERR_INVALID, "collection: collection not found: c");
    /* A service of another namespace does not count. */
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"n\"}"));
    must(put(f, MODEL_SERVICE, "{\"name\":\"s\",\"namespace\":\"n\",\"urls\":[\"http://a\"]}"));
    a = put(f, MODEL_ROUTE,
            "{\"name\":\"r\",\"paths\":[\"/a\"],\"methods\":[\"GET\"],\"service\":\"s\"}");
    rejected(a, ERR_INVALID, "service: service not found: s");
    a = put(f, MODEL_DOMAIN, "{\"name\":\"d\",\"namespace\":\"x\",\"patterns\":[\"a.b\",\"/(/\"]}");
    assert_int_equal(a->error.code, ERR_INVALID);
    assert_non_null(strstr(a->problems, "namespace: namespace not found: x"));
    assert_non_null(strstr(a->problems, "patterns[1]: "));
    assert_int_equal(revision_of(f), 2);
}

static void test_the_default_namespace_can_be_off(void **state)
{
    struct fixture *f = *state;
    change_destroy(f->sink);
    create_sink(f, false, 100);
    rejected(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}"), ERR_INVALID,
             "namespace not found: default");
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"default\"}"));
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}"));
}

static void test_duplicate_path_is_rejected(void **state)
{
    struct fixture *f = *state;
    static const struct {
        const char *paths;
        const char *methods;
        const char *problem; /* NULL: none */
    } CASES[] = {
        {"[\"/a/{y}\"]", "[\"GET\"]", "paths[0]: route default/r already has the same path"},
        {"[\"/b\",\"/a/{z}\"]", "[\"PUT\",\"POST\"]", "paths[1]: route default/r already"},
        {"[\"/a/{y}\"]", "[\"PUT\"]", NULL},
        {"[\"/a/{y}\"]", "[\"*\"]", NULL},
        {"[\"/a/{y:[0-9]+}\"]", "[\"GET\"]", NULL},
        {"[\"/a/*\"]", "[\"GET\"]", NULL},
        {"[\"/q/{y}\",\"/q/{x}\"]", "[\"GET\"]", "paths[1]: matches the same requests as paths[0]"},
    };
    must(put(f, MODEL_ROUTE,
             "{\"name\":\"r\",\"paths\":[\"/a/{x}\"],\"methods\":[\"GET\",\"POST\"]}"));
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        char json[256];
        (void)snprintf(json, sizeof(json), "{\"name\":\"q\",\"paths\":%s,\"methods\":%s}",
                       CASES[i].paths, CASES[i].methods);
        const struct answer *a = put(f, MODEL_ROUTE, json);
        if (CASES[i].problem == NULL)
            must(a);
        else
            rejected(a, ERR_INVALID, CASES[i].problem);
        if (is_stored(f, "route/default/q"))
            must(del(f, MODEL_ROUTE, "default", "q"));
    }
    /* A route conflicts neither with itself nor with another namespace. */
    must(put(f, MODEL_ROUTE, "{\"name\":\"r\",\"paths\":[\"/a/{z}\"],\"methods\":[\"GET\"]}"));
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"n\"}"));
    must(put(f, MODEL_ROUTE,
             "{\"name\":\"r\",\"namespace\":\"n\",\"paths\":[\"/a/{z}\"],\"methods\":[\"GET\"]}"));
    must(put(f, MODEL_ROUTE, "{\"name\":\"any\",\"paths\":[\"/a/{z}\"],\"methods\":[\"*\"]}"));
    rejected(put(f, MODEL_ROUTE, "{\"name\":\"all\",\"paths\":[\"/a/{z}\"],\"methods\":[\"*\"]}"),
             ERR_INVALID, "route default/any already");
    /* A deleted or moved route no longer conflicts. */
    must(del(f, MODEL_ROUTE, "default", "any"));
    must(put(f, MODEL_ROUTE, "{\"name\":\"all\",\"paths\":[\"/a/{z}\"],\"methods\":[\"*\"]}"));
    must(put(f, MODEL_ROUTE, "{\"name\":\"r\",\"paths\":[\"/moved\"],\"methods\":[\"GET\"]}"));
    must(put(f, MODEL_ROUTE, "{\"name\":\"t\",\"paths\":[\"/a/{z}\"],\"methods\":[\"GET\"]}"));
}

static void test_deleting_a_used_resource_is_rejected(void **state)
{
    struct fixture *f = *state;
    rejected(del(f, MODEL_ROUTE, "default", "api"), ERR_NOT_FOUND, "route default/api: not found");
    rejected(del(f, MODEL_NAMESPACE, "", "nope"), ERR_NOT_FOUND, "namespace nope: not found");
    rejected(del(f, MODEL_ROUTE, "default", ""), ERR_NOT_FOUND, "name");
    rejected(del(f, MODEL_ROUTE, "de\001ault", "a"), ERR_NOT_FOUND, "name");
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"n\"}"));
    must(put(f, MODEL_SERVICE, "{\"name\":\"s\",\"namespace\":\"n\",\"urls\":[\"http://a\"]}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"m\",\"namespace\":\"n\",\"payloadRaw\":\" \"}"));
    for (int i = 0; i < 7; i++) {
        char json[256];
        (void)snprintf(json, sizeof(json),
                       "{\"name\":\"r%d\",\"namespace\":\"n\",\"paths\":[\"/%d\"],\"methods\":["
                       "\"GET\"],\"service\":\"s\",\"modules\":%s}",
                       i, i, i < 2 ? "[\"m\"]" : "[]");
        must(put(f, MODEL_ROUTE, json));
    }
    rejected(del(f, MODEL_MODULE, "n", "m"), ERR_CONFLICT,
             "module n/m: still used by route n/r0, route n/r1");
    rejected(del(f, MODEL_SERVICE, "n", "s"), ERR_CONFLICT,
             "service n/s: still used by route n/r0, route n/r1, route n/r2, route n/r3, "
             "route n/r4 and 2 more");
    rejected(del(f, MODEL_NAMESPACE, "", "n"), ERR_CONFLICT,
             "namespace n: still has service n/s, route n/r0, route n/r1, route n/r2, "
             "route n/r3 and 4 more");
    for (int i = 0; i < 7; i++) {
        char name[16];
        (void)snprintf(name, sizeof(name), "r%d", i);
        must(del(f, MODEL_ROUTE, "n", name));
    }
    must(del(f, MODEL_MODULE, "n", "m"));
    must(del(f, MODEL_SERVICE, "n", "s"));
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"namespace\":\"n\",\"data\":\"x\"}"));
    rejected(del(f, MODEL_NAMESPACE, "", "n"), ERR_CONFLICT, "namespace n: still has secret n/k");
    must(del(f, MODEL_SECRET, "n", "k"));
    must(del(f, MODEL_NAMESPACE, "", "n"));
    must(put(f, MODEL_NAMESPACE, "{\"name\":\"default\"}"));
    must(del(f, MODEL_NAMESPACE, "", "default"));
}

static void test_documents(void **state)
{
    struct fixture *f = *state;
    struct answer *a = &f->last;
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\"}"));
    struct change_item item =
        put_item(MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":{\"n\":1}}", "");
    submit(f, &item, 1, a);
    wait_for(a);
    assert_true(a->created);
    char made[64];
    (void)snprintf(made, sizeof(made), "%s", text_of(a->stored, "createdAt"));
    assert_int_equal(strlen(made), 24);
    assert_string_equal(text_of(a->stored, "updatedAt"), made);
    finish(a);
    (void)usleep(3000);
    item = put_item(MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":{\"n\":2}}", "");
    submit(f, &item, 1, a);
    wait_for(a);
    assert_false(a->created);
    assert_string_equal(text_of(a->stored, "createdAt"), made);
    assert_string_not_equal(text_of(a->stored, "updatedAt"), made);
    finish(a);
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"2\",\"collection\":\"c\",\"data\":null}"));

    rejected(del(f, MODEL_COLLECTION, "default", "c"), ERR_CONFLICT,
             "collection default/c: still has document default/c/1, document default/c/2");
    rejected(del(f, MODEL_DOCUMENT, "default", "3"), ERR_NOT_FOUND, "document default/c/3");
    must(del(f, MODEL_DOCUMENT, "default", "1"));
    must(del(f, MODEL_DOCUMENT, "default", "")); /* all */
    assert_false(is_stored(f, "document/default/c/2"));
    must(del(f, MODEL_DOCUMENT, "default", "")); /* also when there are none */
    must(del(f, MODEL_COLLECTION, "default", "c"));
    rejected(del(f, MODEL_DOCUMENT, "default", ""), ERR_NOT_FOUND,
             "collection default/c: not found");
}

static void test_modules_are_compiled(void **state)
{
    struct fixture *f = *state;
    const struct answer *a = put(f, MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\"bad\"}");
    rejected(a, ERR_INVALID, "payload: line 3, column 7: it is bad");
    rejected(put(f, MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\"none\"}"), ERR_UNAVAILABLE,
             "module default/m: the compiler is ill");
    assert_false(is_stored(f, "module/default/m"));

    struct change_item items[] = {
        put_item(MODEL_MODULE, "{\"name\":\"a\",\"payloadRaw\":\"bad\"}", "modules[0]"),
        put_item(MODEL_MODULE, "{\"name\":\"b\",\"payloadRaw\":\"bad\"}", "modules[1]"),
        put_item(MODEL_ROUTE,
                 "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],\"service\":\"s\"}",
                 "routes[0]"),
    };
    a = apply(f, items, ARRAY_LEN(items));
    assert_string_equal(a->problems, "modules[0].payload: line 3, column 7: it is bad\n"
                                     "modules[1].payload: line 3, column 7: it is bad\n"
                                     "routes[0].service: service not found: s\n");
    assert_int_equal(revision_of(f), 0);

    must(put(f, MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\"dgate/http\"}"));
    json_t *json = stored(f, "module/default/m");
    assert_string_equal(text_of(json_object_get(json, "compiled"), "js"), "code");
    json_decref(json);
    json = log_entry(f, 1);
    assert_null(json_object_get(json_object_get(json, "after"), "compiled"));
    json_decref(json);
}

static void test_imports_must_be_among_the_modules(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_MODULE, "{\"name\":\"lib/a\",\"payloadRaw\":\"dgate ./b ../c url ./e.js\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"lib/e.ts\",\"payloadRaw\":\" \"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"lib/b\",\"payloadRaw\":\"dgate/state\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"./lib/b.ts\"}"));
    const struct answer *a = put(f, MODEL_ROUTE,
                                 "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],"
                                 "\"modules\":[\"lib/e.ts\",\"lib/a\",\"lib/b\"]}");
    rejected(a, ERR_INVALID,
             "modules[1]: route default/r: module \"lib/a\" (1:11) imports \"../c\", which is not "
             "one of the route's modules; it has \"lib/e.ts\", \"lib/b\"");
    must(put(f, MODEL_ROUTE,
             "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],"
             "\"modules\":[\"lib/e.ts\",\"lib/a\",\"lib/b\",\"c\"]}"));
    /* A new version of a module must find its imports in the routes that use it. */
    a = put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"d\"}");
    rejected(a, ERR_INVALID,
             "payload: route default/r: module \"c\" (1:1) imports \"d\", which is not one of the "
             "route's modules; it has \"lib/e.ts\", \"lib/a\", \"lib/b\"");
    struct change_item items[] = {
        put_item(MODEL_ROUTE,
                 "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],"
                 "\"modules\":[\"lib/e.ts\",\"lib/a\",\"lib/b\",\"c\",\"d\"]}",
                 "routes[0]"),
        put_item(MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"d\"}", "modules[0]"),
        put_item(MODEL_MODULE, "{\"name\":\"d\",\"payloadRaw\":\" \"}", "modules[1]"),
    };
    must(apply(f, items, ARRAY_LEN(items)));
}

#define CHAIN(modules)                                                                             \
    "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],\"modules\":[" modules "]}"

/* Only one module of a route may choose the upstream; libraries do not count. */
static void test_conflicts_name_both_modules(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_MODULE, "{\"name\":\"a\",\"payloadRaw\":\"+fetchUpstream\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"b\",\"payloadRaw\":\"+fetchUpstreamUrl\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"./b +requestModifier\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"d\",\"payloadRaw\":\"./b +*\"}"));
    rejected(put(f, MODEL_ROUTE, CHAIN("\"a\",\"b\"")), ERR_INVALID,
             "modules[1]: route default/r: modules \"a\" and \"b\" both export fetchUpstream: only "
             "one module of a route may choose the upstream");
    rejected(put(f, MODEL_ROUTE, CHAIN("\"b\",\"a\",\"d\"")), ERR_INVALID,
             "modules[2]: route default/r: modules \"a\" and \"d\" both export fetchUpstream: only "
             "one module of a route may choose the upstream");
    must(put(f, MODEL_ROUTE, CHAIN("\"a\",\"b\",\"c\"")));

    /* Without the import, "b" is no longer a library. */
    rejected(
        put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"+requestModifier\"}"), ERR_INVALID,
        "payload: route default/r: modules \"a\" and \"b\" both export fetchUpstream: only one "
        "module of a route may choose the upstream");
    const struct answer *a =
        put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"./b ./x ./y +fetchUpstream\"}");
    assert_string_equal(
        a->problems,
        "payload: route default/r: module \"c\" (1:5) imports \"./x\", which is not one of the "
        "route's modules; it has \"a\", \"b\"\n"
        "payload: route default/r: module \"c\" (1:9) imports \"./y\", which is not one of the "
        "route's modules; it has \"a\", \"b\"\n"
        "payload: route default/r: modules \"a\" and \"c\" both export fetchUpstream: only one "
        "module of a route may choose the upstream\n");
    rejected(del(f, MODEL_MODULE, "default", "b"), ERR_CONFLICT, "still used by route default/r");
    must(put(f, MODEL_MODULE, "{\"name\":\"a\",\"payloadRaw\":\" \"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"+fetchUpstream ./b\"}"));
}

/* Modules that import each other are both called, unless a third imports one of them. */
static void test_conflicts_in_import_cycles(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_MODULE, "{\"name\":\"a\",\"payloadRaw\":\"./b +fetchUpstream\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"b\",\"payloadRaw\":\"./a +fetchUpstreamUrl\"}"));
    must(put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"+requestModifier\"}"));
    rejected(put(f, MODEL_ROUTE, CHAIN("\"b\",\"c\",\"a\"")), ERR_INVALID,
             "modules[2]: route default/r: modules \"b\" and \"a\" both export fetchUpstream: only "
             "one module of a route may choose the upstream");
    must(put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"./a +requestModifier\"}"));
    must(put(f, MODEL_ROUTE, CHAIN("\"b\",\"c\",\"a\"")));
    rejected(
        put(f, MODEL_MODULE, "{\"name\":\"c\",\"payloadRaw\":\"+requestModifier\"}"), ERR_INVALID,
        "payload: route default/r: modules \"b\" and \"a\" both export fetchUpstream: only one "
        "module of a route may choose the upstream");
}

/* Items may come in any order and refer to each other; one invalid item rejects all. */
static void test_a_request_is_one_validation(void **state)
{
    struct fixture *f = *state;
    struct change_item items[] = {
        put_item(MODEL_ROUTE,
                 "{\"name\":\"r\",\"namespace\":\"n\",\"paths\":[\"/a\"],\"methods\":[\"GET\"],"
                 "\"service\":\"s\",\"modules\":[\"m\"]}",
                 "routes[0]"),
        put_item(MODEL_DOCUMENT,
                 "{\"id\":\"1\",\"namespace\":\"n\",\"collection\":\"c\",\"data\":1}",
                 "documents[0]"),
        put_item(MODEL_MODULE, "{\"name\":\"m\",\"namespace\":\"n\",\"payloadRaw\":\" \"}",
                 "modules[0]"),
        put_item(MODEL_SERVICE, "{\"name\":\"s\",\"namespace\":\"n\",\"urls\":[\"http://a\"]}",
                 "services[0]"),
        put_item(MODEL_COLLECTION, "{\"name\":\"c\",\"namespace\":\"n\"}", "collections[0]"),
        put_item(MODEL_NAMESPACE, "{\"name\":\"n\"}", "namespaces[0]"),
    };
    must(apply(f, items, ARRAY_LEN(items)));
    assert_int_equal(revision_of(f), 1);
    json_t *entry = log_entry(f, 1);
    assert_string_equal(text_of(entry, "command"), "apply");
    const json_t *list = json_object_get(entry, "items");
    assert_int_equal(json_array_size(list), ARRAY_LEN(items));
    assert_string_equal(text_of(json_array_get(list, 0), "cmd"), "add_namespace");
    assert_string_equal(text_of(json_array_get(list, 0), "namespace"), "n");
    assert_non_null(json_object_get(json_array_get(list, 1), "after"));
    json_decref(entry);

    struct change_item twice[] = {
        put_item(MODEL_ROUTE, "{\"name\":\"x\",\"paths\":[\"/x\"],\"methods\":[\"GET\"]}",
                 "routes[0]"),
        put_item(MODEL_ROUTE, "{\"name\":\"y\",\"paths\":[\"/x\"],\"methods\":[\"GET\"]}",
                 "routes[1]"),
        put_item(MODEL_ROUTE, "{\"name\":\"x\",\"paths\":[\"/z\"],\"methods\":[\"GET\"]}",
                 "routes[2]"),
    };
    const struct answer *a = apply(f, twice, ARRAY_LEN(twice));
    assert_non_null(strstr(a->problems, "routes[2]: route default/x is given twice"));
    assert_non_null(strstr(a->problems, "routes[1].paths[0]: route default/x already has"));
    assert_int_equal(revision_of(f), 1);

    /* Deleting everything at once is fine; leaving a user behind is not. */
    struct change_item left[] = {
        delete_item(MODEL_SERVICE, "n", "s"),
        delete_item(MODEL_MODULE, "n", "m"),
        delete_item(MODEL_ROUTE, "n", "none"),
    };
    a = apply(f, left, ARRAY_LEN(left));
    assert_int_equal(a->error.code, ERR_INVALID);
    assert_non_null(strstr(a->problems, "service n/s: still used by route n/r"));
    assert_non_null(strstr(a->problems, "module n/m: still used by route n/r"));
    assert_non_null(strstr(a->problems, "route n/none: not found"));
    struct change_item all[] = {
        delete_item(MODEL_NAMESPACE, "", "n"), delete_item(MODEL_COLLECTION, "n", "c"),
        delete_item(MODEL_SERVICE, "n", "s"),  delete_item(MODEL_DOCUMENT, "n", ""),
        delete_item(MODEL_MODULE, "n", "m"),   delete_item(MODEL_ROUTE, "n", "r"),
    };
    must(apply(f, all, ARRAY_LEN(all)));
    assert_false(is_stored(f, "namespace//n"));
    assert_int_equal(revision_of(f), 2);
}

/* A request larger than one proposal is staged, and invisible until the last proposal. */
static void test_a_large_request_is_one_change(void **state)
{
    enum { MANY = 450 };
    struct fixture *f = *state;
    static struct change_item items[MANY];
    static char keys[MANY][64];
    static struct engine_op metas[MANY + 1];
    for (size_t i = 0; i < MANY; i++) {
        char json[256];
        (void)snprintf(json, sizeof(json),
                       "{\"name\":\"r%03zu\",\"paths\":[\"/%zu\"],\"methods\":[\"GET\"],"
                       "\"service\":\"s\"}",
                       i, i);
        items[i] = i == MANY - 1
                       ? put_item(MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"]}", "s")
                       : put_item(MODEL_ROUTE, json, "r");
        const char *kind = i == MANY - 1 ? "service" : "route";
        struct model_ref ref = model_ref_of(items[i].resource);
        int len =
            snprintf(keys[i], sizeof(keys[i]), "init_%s_default_%.*s", kind, STR_ARG(ref.name));
        for (int j = 0; j < len; j++)
            keys[i][j] = keys[i][j] == '_' ? '\0' : keys[i][j];
        metas[i] = (struct engine_op){.type = ENGINE_PUT,
                                      .table = STORE_META,
                                      .key = {keys[i], (size_t)len},
                                      .value = STR("hash")};
    }
    metas[MANY] = (struct engine_op){
        .type = ENGINE_PUT, .table = STORE_META, .key = STR("init\0all"), .value = STR("1")};
    struct change_request request = {.items = items,
                                     .item_count = MANY,
                                     .source = STR("config"),
                                     .meta_ops = metas,
                                     .meta_op_count = MANY + 1};
    struct answer *a = &f->last;
    *a = (struct answer){.fixture = f};
    f->fake->unknown_committed = 2;
    f->conflict_at = 1; /* after staging, so it is validated and staged again */
    change_submit(f->sink, &request, on_done, a);
    memset(keys, 'x', sizeof(keys)); /* all of it was copied */
    wait_for(a);
    must(a);
    assert_int_equal(a->revision, 4); /* staging, cleanup, staging again, commit */
    struct store_read *r = NULL;
    assert_int_equal(store_read_begin(f->store, &r, NULL), ERR_OK);
    assert_int_equal(store_count(r, STORE_RESOURCES, STR("route\0default\0")), MANY - 1);
    assert_int_equal(store_count(r, STORE_META, STR("init\0")), MANY + 1);
    assert_int_equal(store_count(r, STORE_META, STR("stage\0")), 0);
    assert_int_equal(store_count(r, STORE_LOG, STR("")), 1);
    store_read_close(r);
    assert_true(is_stored(f, "service/default/s"));
}

/* One oversized resource rejects the whole request. Below that size, log entries omit details. */
static void test_too_large(void **state)
{
    struct fixture *f = *state;
    static char json[ENGINE_BYTES_MAX * 7 / 10];
    const size_t hundredth = ENGINE_BYTES_MAX / 100;
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\"}"));
    int head = snprintf(json, sizeof(json), "{\"id\":\"1\",\"collection\":\"c\",\"data\":\"");
    memset(json + head, 'd', sizeof(json) - (size_t)head);
    static const struct {
        size_t hundredths;
        const char *omitted; /* NULL: nothing */
    } SIZES[] = {{1, NULL}, {33, NULL}, {39, "before"}, {59, "after"}};
    for (size_t i = 0; i < ARRAY_LEN(SIZES); i++) {
        char *end = json + head + SIZES[i].hundredths * hundredth;
        memcpy(end, "\"}", 3);
        must(put(f, MODEL_DOCUMENT, json));
        memset(end, 'd', 3);
        json_t *entry = log_entry(f, revision_of(f));
        const json_t *omitted = json_object_get(entry, "omitted");
        const char *last = json_string_value(json_array_get(omitted, json_array_size(omitted) - 1));
        assert_true(SIZES[i].omitted == NULL ? last == NULL
                                             : last != NULL && strcmp(last, SIZES[i].omitted) == 0);
        json_decref(entry);
    }
    uint64_t revision = revision_of(f);
    struct change_item items[2] = {
        put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "secrets[0]"),
        put_item(MODEL_DOCUMENT, "{\"id\":\"2\",\"collection\":\"c\",\"data\":1}", "documents[0]"),
    };
    static char big[ENGINE_BYTES_MAX];
    memset(big, 'b', sizeof(big) - 1);
    json_decref(items[1].resource->document.data);
    items[1].resource->document.data = json_string(big);
    const struct answer *a = apply(f, items, 2);
    rejected(a, ERR_TOO_LARGE, "document default/c/2 is too large");
    assert_int_equal(revision_of(f), revision);
}

static void test_sizes_are_limited(void **state)
{
    struct fixture *f = *state;
    change_destroy(f->sink);
    f->size_max = 180;
    create_sink(f, true, 10);
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\"}"));
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"d\",\"collection\":\"c\",\"data\":[1]}"));
    char text[512];
    (void)snprintf(text, sizeof(text),
                   "{\"id\":\"e\",\"collection\":\"c\",\"data\":{\"x\":\"%0180d\"}}", 0);
    rejected(put(f, MODEL_DOCUMENT, text), ERR_INVALID,
             "data: it has more than 180 bytes (limits.document_max)");
    (void)snprintf(text, sizeof(text), "{\"name\":\"m\",\"payloadRaw\":\"%0181d\"}", 0);
    rejected(put(f, MODEL_MODULE, text), ERR_INVALID,
             "payload: is not base64, or decodes to more than 180 bytes "
             "(limits.module_source_max)");
    must(put(f, MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\"small\"}"));
    (void)snprintf(text, sizeof(text), "{\"name\":\"m\",\"payloadRaw\":\"%0170d\"}", 0);
    rejected(put(f, MODEL_MODULE, text), ERR_INVALID,
             "payload: the compiled form exceeds 180 bytes (limits.module_compiled_max)");
}

static void test_secrets_stay_secret(void **state)
{
    struct fixture *f = *state;
    struct answer *a = &f->last;
    struct change_item item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"hush\"}", "");
    submit(f, &item, 1, a);
    wait_for(a);
    assert_string_not_equal(text_of(a->stored, "data"), "hush");
    finish(a);
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"hush2\"}"));
    json_t *entry = log_entry(f, 2);
    char *text = json_dumps(entry, 0);
    assert_null(strstr(text, "hush"));
    free(text);
    json_decref(entry);
    json_t *json = stored(f, "secret/default/k");
    assert_string_equal(text_of(json, "data"), "hush2");
    json_decref(json);
}

static void test_conflicts_are_retried(void **state)
{
    struct fixture *f = *state;
    f->fake->conflicts = 3;
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}"));
    assert_int_equal(f->fake->proposals, 4);
    f->fake->conflicts = 100;
    rejected(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}"), ERR_UNAVAILABLE,
             "conflicts with concurrent changes");
    f->fake->conflicts = 0;
    f->fake->rejections = 1;
    rejected(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}"), ERR_NO_SPACE, "fake");
    assert_int_equal(revision_of(f), 1);
}

static void test_unknown_outcomes_are_looked_up(void **state)
{
    struct fixture *f = *state;
    f->fake->late = 2;
    f->fake->twice = true;
    f->fake->unknown_committed = 1;
    f->fake->unknown_lookups = 1;
    const struct answer *a = put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}");
    must(a);
    assert_int_equal(a->revision, 1);
    assert_true(a->created);
    assert_int_equal(f->fake->lookups, 2);
    f->fake->unknown_lost = 2; /* it never arrived: proposed again with the same id */
    a = put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}");
    must(a);
    assert_int_equal(a->revision, 2);
    f->fake->unknown_committed = 1;
    f->fake->unknown_lookups = 100;
    a = put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"z\"}");
    assert_int_equal(a->error.code, ERR_UNKNOWN_OUTCOME);
}

static void on_other(void *user, const struct engine_result *result)
{
    struct answer *a = user;
    a->calls++;
    assert_int_equal(result->outcome, ENGINE_COMMITTED);
}

/* Deletes the referenced service while a route is written. Returns the number of proposals. */
static unsigned race_with_deletion(struct fixture *f, char round)
{
    struct answer *a = &f->last;
    const unsigned before = (unsigned)f->fake->proposals;
    must(put(f, MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"]}"));
    /* The other change is already queued in the commit engine when this one is validated. */
    struct engine_op op = {
        .type = ENGINE_DELETE, .table = STORE_RESOURCES, .key = STR("service\0default\0s")};
    struct engine_proposal p = {.id = {&round, 1}, .ops = &op, .op_count = 1, .log = STR("{}")};
    struct change_item item =
        put_item(MODEL_ROUTE,
                 "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],\"service\":\"s\"}", "");
    static struct answer other;
    other = (struct answer){.fixture = f};
    engine_propose(&f->fake->engine, &p, on_other, &other);
    submit(f, &item, 1, a);
    wait_for(a);
    wait_for(&other);
    rejected(a, ERR_INVALID, "service not found: s");
    return (unsigned)f->fake->proposals - before;
}

/* The deletion must commit between the snapshot and the commit. It is too early now and then, and
 * the route is then rejected without a proposal. */
static void test_guards_protect_references(void **state)
{
    unsigned proposals = 2;
    for (char round = 'a'; round <= 'z' && proposals == 2; round++)
        proposals = race_with_deletion(*state, round);
    assert_int_equal(proposals, 3);
}

/* Equality ignores defaults, member order and aliases. */
static void test_unchanged_resource_is_not_written(void **state)
{
    struct fixture *f = *state;
    struct answer *a = &f->last;
    must(put(f, MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"],\"retries\":3}"));
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}"));
    must(put(f, MODEL_SERVICE,
             "{\"request_timeout_ms\":0,\"urls\":[\"http://a\"],\"name\":\"s\",\"namespace\":"
             "\"default\"}"));
    assert_int_equal(f->last.revision, 1);
    struct change_item item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "");
    (void)usleep(3000);
    submit(f, &item, 1, a);
    wait_for(a);
    assert_false(a->created);
    assert_string_equal(text_of(a->stored, "updatedAt"), text_of(a->stored, "createdAt"));
    finish(a);
    assert_int_equal(f->fake->proposals, 2);

    /* In a mixed request, an unchanged item is not logged but is still guarded. */
    struct change_item items[] = {
        put_item(MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"]}", ""),
        put_item(MODEL_ROUTE,
                 "{\"name\":\"r\",\"paths\":[\"/\"],\"methods\":[\"GET\"],\"service\":\"s\"}", ""),
    };
    struct engine_op op = {
        .type = ENGINE_DELETE, .table = STORE_RESOURCES, .key = STR("service\0default\0s")};
    struct engine_proposal p = {.id = STR("other"), .ops = &op, .op_count = 1, .log = STR("{}")};
    static struct answer other;
    other = (struct answer){.fixture = f};
    engine_propose(&f->fake->engine, &p, on_other, &other);
    must(apply(f, items, ARRAY_LEN(items)));
    wait_for(&other);
    json_t *entry = log_entry(f, 4);
    assert_int_equal(json_array_size(json_object_get(entry, "items")), 2);
    json_decref(entry);
    items[0] = put_item(MODEL_SERVICE, "{\"name\":\"s\",\"urls\":[\"http://a\"]}", "");
    items[1] = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}", "");
    must(apply(f, items, ARRAY_LEN(items)));
    entry = log_entry(f, 5);
    assert_string_equal(text_of(entry, "cmd"), "add_secret");
    json_decref(entry);
}

static const struct answer *put_if(struct fixture *f, uint64_t revision, const char *json)
{
    struct change_item item = put_item(MODEL_SECRET, json, "");
    struct answer *a = &f->last;
    item.revision = revision;
    submit(f, &item, 1, a);
    wait_for(a);
    return a;
}

static void test_revision_preconditions(void **state)
{
    struct fixture *f = *state;
    static const struct {
        uint64_t expected;
        const char *error; /* NULL: none */
    } CASES[] = {
        {CHANGE_PRESENT, "secret default/k: does not exist"},
        {7, "secret default/k: does not exist"},
        {CHANGE_ABSENT, NULL},
        {CHANGE_ABSENT, "secret default/k: already exists"},
        {2, "secret default/k: modified since it was read"},
        {1, NULL},
        {CHANGE_PRESENT, NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(CASES); i++) {
        char json[64];
        (void)snprintf(json, sizeof(json), "{\"name\":\"k\",\"data\":\"%zu\"}", i);
        const struct answer *a = put_if(f, CASES[i].expected, json);
        assert_int_equal(a->error.code, CASES[i].error != NULL ? ERR_CHANGED : ERR_OK);
        assert_string_equal(a->error.msg, CASES[i].error != NULL ? CASES[i].error : "");
        assert_int_equal(a->stored != NULL, i > 1); /* otherwise there is no resource to return */
        finish(&f->last);
    }
    struct change_item item = delete_item(MODEL_SECRET, "default", "k");
    item.revision = 1;
    assert_int_equal(apply(f, &item, 1)->error.code, ERR_CHANGED);
    assert_int_equal(f->last.revision, 3);
    item.revision = 3;
    must(apply(f, &item, 1));
}

/* A concurrent write after validation fails the commit engine's guard. */
static void test_precondition_is_guarded(void **state)
{
    struct fixture *f = *state;
    static struct answer results[2];
    must(put_if(f, CHANGE_ANY, "{\"name\":\"k\",\"data\":\"a\"}"));
    finish(&f->last);
    struct engine_op op = {.type = ENGINE_PUT,
                           .table = STORE_RESOURCES,
                           .key = STR("secret\0default\0k"),
                           .value =
                               STR("{\"name\":\"k\",\"namespace\":\"default\",\"data\":\"b\"}")};
    struct engine_proposal p = {.id = STR("other"), .ops = &op, .op_count = 1, .log = STR("{}")};
    results[0] = (struct answer){.fixture = f};
    engine_propose(&f->fake->engine, &p, on_other, &results[0]);
    assert_int_equal(put_if(f, 1, "{\"name\":\"k\",\"data\":\"c\"}")->error.code, ERR_CHANGED);
    wait_for(&results[0]);
    assert_int_equal(f->last.revision, 2);
    finish(&f->last);
    json_t *json = stored(f, "secret/default/k");
    assert_string_equal(text_of(json, "data"), "b");
    json_decref(json);
}

/* Concurrent changes of the same scopes all succeed. */
static void test_concurrent_changes(void **state)
{
    enum { MANY = 60 };
    struct fixture *f = *state;
    static struct answer results[MANY];
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\"}"));
    for (size_t i = 0; i < MANY; i++) {
        char json[256];
        (void)snprintf(json, sizeof(json),
                       i % 2 == 0 ? "{\"name\":\"r%zu\",\"paths\":[\"/%zu\"],\"methods\":[\"GET\"]}"
                                  : "{\"id\":\"same\",\"collection\":\"c\",\"data\":[%zu,%zu]}",
                       i, i);
        struct change_item item = put_item(i % 2 == 0 ? MODEL_ROUTE : MODEL_DOCUMENT, json, "");
        submit(f, &item, 1, &results[i]);
    }
    for (size_t i = 0; i < MANY; i++) {
        wait_for(&results[i]);
        must(&results[i]);
        assert_int_equal(results[i].created, i % 2 == 0 || i == 1);
        finish(&results[i]);
    }
    assert_int_equal(revision_of(f), MANY + 1);
    json_t *json = stored(f, "document/default/c/same");
    assert_int_equal(json_integer_value(json_array_get(json_object_get(json, "data"), 0)),
                     MANY - 1);
    json_decref(json);
}

static void test_pending_limit(void **state)
{
    struct fixture *f = *state;
    static struct answer results[4];
    change_destroy(f->sink);
    create_sink(f, true, 3);
    for (size_t i = 0; i < ARRAY_LEN(results); i++) {
        struct change_item item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "");
        submit(f, &item, 1, &results[i]);
    }
    for (size_t i = 0; i < ARRAY_LEN(results); i++) {
        wait_for(&results[i]);
        finish(&results[i]);
        if (i < 3)
            must(&results[i]);
        else
            rejected(&results[i], ERR_UNAVAILABLE, "too many pending changes (3)");
    }
}

/* The result waits for the workers; the next change of the same resource does not. */
static void test_result_waits_for_the_workers(void **state)
{
    struct fixture *f = *state;
    static struct answer first;
    struct change_item item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "");
    f->hold_served = true;
    submit(f, &item, 1, &first);
    while (f->waiting == NULL)
        loop_turn(f->loop, true);
    assert_int_equal(first.calls, 0);
    f->hold_served = false;
    must(put(f, MODEL_SECRET, "{\"name\":\"k\",\"data\":\"y\"}"));
    assert_int_equal(first.calls, 0);
    f->waiting(f->waiting_user);
    assert_int_equal(first.calls, 1);
    finish(&first);
    must(&first);
}

static void test_destroy_cancels_pending_changes(void **state)
{
    struct fixture *f = *state;
    static struct answer compiling;
    static struct answer waiting;
    static struct answer fresh;
    struct change_item item = put_item(MODEL_MODULE, "{\"name\":\"m\",\"payloadRaw\":\" \"}", "");
    f->hold_compile = true;
    submit(f, &item, 1, &compiling);
    f->hold_served = true;
    item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "");
    submit(f, &item, 1, &waiting);
    while (f->waiting == NULL || f->held_compile == NULL)
        loop_turn(f->loop, true);
    close_engine(f);
    item = put_item(MODEL_SECRET, "{\"name\":\"k\",\"data\":\"x\"}", "");
    submit(f, &item, 1, &fresh);
    change_destroy(f->sink);
    f->sink = NULL;
    const struct answer *all[] = {&compiling, &waiting, &fresh};
    for (size_t i = 0; i < ARRAY_LEN(all); i++) {
        assert_int_equal(all[i]->calls, 1);
        assert_int_equal(all[i]->error.code, ERR_CANCELED);
    }
    json_decref(waiting.stored);
}

static void test_empty_request_is_rejected(void **state)
{
    struct fixture *f = *state;
    struct change_request request = {.source = STR("admin")};
    struct answer *a = &f->last;
    *a = (struct answer){.fixture = f};
    change_submit(f->sink, &request, on_done, a);
    wait_for(a);
    rejected(a, ERR_INVALID, "nothing to change");
}

static void test_documents_match_their_schema(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_COLLECTION, "{\"name\":\"free\"}"));
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"free\",\"data\":\"x\"}"));
    assert_int_equal(f->validations, 0); /* no schema, no validation */
    rejected(put(f, MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{}}"), ERR_INVALID,
             "collection default/c: schema is odd");
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{\"want\":\"number\"}}"));
    assert_string_equal(f->validated, "collection default/c 0");
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":5}"));
    assert_string_equal(f->validated, "document default/c/1 1");
    rejected(put(f, MODEL_DOCUMENT, "{\"id\":\"2\",\"collection\":\"c\",\"data\":\"x\"}"),
             ERR_INVALID, "document default/c/2: data must be number");
    assert_string_equal(f->last.problems, ": document default/c/2: data must be number\n");
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{\"want\":\"error\"}}"));
    rejected(put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":6}"), ERR_TIMEOUT,
             "document default/c/1: too slow");
    must(del(f, MODEL_DOCUMENT, "default", "1"));
}

static void test_a_request_with_schemas(void **state)
{
    struct fixture *f = *state;
    struct change_item items[] = {
        put_item(MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":\"x\"}",
                 "documents[0]"),
        put_item(MODEL_DOCUMENT, "{\"id\":\"2\",\"collection\":\"c\",\"data\":2}", "documents[1]"),
        put_item(MODEL_DOCUMENT, "{\"id\":\"3\",\"collection\":\"c\",\"data\":[]}", "documents[2]"),
        put_item(MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{\"want\":\"number\"}}",
                 "collections[0]"),
        put_item(MODEL_COLLECTION, "{\"name\":\"d\",\"schema\":[]}", "collections[1]"),
    };
    rejected(apply(f, items, ARRAY_LEN(items)), ERR_INVALID, "(and 2 more problems)");
    assert_string_equal(f->last.problems,
                        "documents[0]: document default/c/1: data must be number\n"
                        "documents[2]: document default/c/3: data must be number\n"
                        "collections[1]: collection default/d: schema is odd\n");
    assert_int_equal(f->validations, 2);
}

/* A schema may change while its documents are validated: the guard on the collection detects it. */
static void test_a_conflict_validates_again(void **state)
{
    struct fixture *f = *state;
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{\"want\":\"number\"}}"));
    f->fake->conflicts = 1;
    must(put(f, MODEL_DOCUMENT, "{\"id\":\"1\",\"collection\":\"c\",\"data\":5}"));
    assert_int_equal(f->validations, 3);
}

static void test_many_documents_go_in_batches(void **state)
{
    struct fixture *f = *state;
    enum { N = 1500 };
    struct change_item *items = test_calloc(N, sizeof(*items));
    must(put(f, MODEL_COLLECTION, "{\"name\":\"c\",\"schema\":{\"want\":\"number\"}}"));
    for (int i = 0; i < N; i++) {
        char json[100];
        (void)snprintf(json, sizeof(json), "{\"id\":\"%d\",\"collection\":\"c\",\"data\":%d}", i,
                       i);
        items[i] = put_item(MODEL_DOCUMENT, json, "");
    }
    must(apply(f, items, N));
    assert_int_equal(f->validations, 3);
    assert_string_equal(f->validated, "document default/c/1000 500");
    test_free(items);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_put_is_stored_logged_and_served, setup, teardown),
        cmocka_unit_test_setup_teardown(test_references_are_checked_all_at_once, setup, teardown),
        cmocka_unit_test_setup_teardown(test_the_default_namespace_can_be_off, setup, teardown),
        cmocka_unit_test_setup_teardown(test_duplicate_path_is_rejected, setup, teardown),
        cmocka_unit_test_setup_teardown(test_deleting_a_used_resource_is_rejected, setup, teardown),
        cmocka_unit_test_setup_teardown(test_documents, setup, teardown),
        cmocka_unit_test_setup_teardown(test_modules_are_compiled, setup, teardown),
        cmocka_unit_test_setup_teardown(test_imports_must_be_among_the_modules, setup, teardown),
        cmocka_unit_test_setup_teardown(test_conflicts_name_both_modules, setup, teardown),
        cmocka_unit_test_setup_teardown(test_conflicts_in_import_cycles, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_request_is_one_validation, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_large_request_is_one_change, setup, teardown),
        cmocka_unit_test_setup_teardown(test_too_large, setup, teardown),
        cmocka_unit_test_setup_teardown(test_sizes_are_limited, setup, teardown),
        cmocka_unit_test_setup_teardown(test_secrets_stay_secret, setup, teardown),
        cmocka_unit_test_setup_teardown(test_conflicts_are_retried, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unknown_outcomes_are_looked_up, setup, teardown),
        cmocka_unit_test_setup_teardown(test_guards_protect_references, setup, teardown),
        cmocka_unit_test_setup_teardown(test_unchanged_resource_is_not_written, setup, teardown),
        cmocka_unit_test_setup_teardown(test_revision_preconditions, setup, teardown),
        cmocka_unit_test_setup_teardown(test_precondition_is_guarded, setup, teardown),
        cmocka_unit_test_setup_teardown(test_concurrent_changes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_pending_limit, setup, teardown),
        cmocka_unit_test_setup_teardown(test_result_waits_for_the_workers, setup, teardown),
        cmocka_unit_test_setup_teardown(test_destroy_cancels_pending_changes, setup, teardown),
        cmocka_unit_test_setup_teardown(test_empty_request_is_rejected, setup, teardown),
        cmocka_unit_test_setup_teardown(test_documents_match_their_schema, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_request_with_schemas, setup, teardown),
        cmocka_unit_test_setup_teardown(test_a_conflict_validates_again, setup, teardown),
        cmocka_unit_test_setup_teardown(test_many_documents_go_in_batches, setup, teardown),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
