#include "core/base/container.h"
#include "import_chains.h"
#include "state/change/validate/modules/change_chain.h"
#include "testing.h"

enum { MODULES_MAX = 8 };

/* A route whose modules all export fetchUpstream. */
struct route {
    struct model_route route;
    struct change_module modules[MODULES_MAX];
    const struct change_module *facts[MODULES_MAX];
    char names[MODULES_MAX][2];
    char import_names[128][4];
    size_t import_count;
    char reported[MODULES_MAX + 1]; /* the modules in reported conflicts */
};

static void add_module(struct route *r, char name, const char *imports, size_t count)
{
    const size_t i = r->route.modules.n;
    struct change_module *m = &r->modules[i];
    m->chooses_upstream = true;
    r->names[i][0] = name;
    vec_push(&r->route.modules, r->names[i]);
    r->facts[i] = m;
    for (size_t k = 0; k < count; k++) {
        char *to = r->import_names[r->import_count++];
        (void)snprintf(to, sizeof(r->import_names[0]), "./%c", imports[k]);
        const struct change_import import = {.name = to};
        vec_push(&m->imports, import);
    }
}

static void add_modules(struct route *r, const char *modules)
{
    while (*modules != '\0') {
        const size_t len = strcspn(modules, " ");
        const bool imports = len > 2;
        add_module(r, modules[0], modules + 2, imports ? len - 2 : 0);
        modules += len + (modules[len] == ' ');
    }
}

static void finish(struct route *r)
{
    for (size_t i = 0; i < r->route.modules.n; i++)
        vec_finish(&r->modules[i].imports);
    vec_finish(&r->route.modules);
}

static void on_problem(void *user, size_t index, size_t other, enum change_chain_level level,
                       const char *text)
{
    struct route *r = user;
    assert_int_equal(level, CHANGE_CHAIN_ERROR);
    assert_non_null(strstr(text, "both export fetchUpstream"));
    assert_int_not_equal(index, other);
    if (r->reported[0] == '\0')
        r->reported[0] = r->names[other][0];
    r->reported[strlen(r->reported)] = r->names[index][0];
}

/* Adds a module that is always called, so that every other called module conflicts with it. */
static void modules_that_are_called_conflict(void **state)
{
    (void)state;
    for (size_t i = 0; i < ARRAY_LEN(IMPORT_CHAINS); i++) {
        char name[] = "r";
        char ns[] = "default";
        char expected[MODULES_MAX + 1];
        struct route r = {.route = {.name = name, .ns = ns}};
        add_modules(&r, IMPORT_CHAINS[i].modules);
        add_module(&r, 'z', NULL, 0);
        (void)snprintf(expected, sizeof(expected), "%sz", IMPORT_CHAINS[i].called);
        change_chain_check(&r.route, r.facts, on_problem, &r);
        if (strcmp(r.reported, expected) != 0)
            print_error("%s\n", IMPORT_CHAINS[i].modules);
        assert_string_equal(r.reported, expected);
        finish(&r);
    }
}

struct reported {
    bool is_warning;
    char text[CHANGE_CHAIN_TEXT_MAX];
};

static void on_report(void *user, size_t index, size_t other, enum change_chain_level level,
                      const char *text)
{
    struct reported *t = user;
    assert_int_equal(index, other);
    assert_string_equal(t->text, "");
    t->is_warning = level == CHANGE_CHAIN_WARNING;
    (void)snprintf(t->text, sizeof(t->text), "%s", text);
}

/* Checks the reports about the functions of a route's only module. */
static void uncalled_functions_are_reported(void **state)
{
    (void)state;
    char backend[] = "backend";
    char none[] = "";
    char typo[] = "requesthandler";
    char correct[] = "requestHandler";
    const struct {
        char *service;
        bool known;
        unsigned functions;
        bool misspelt;
        bool is_warning;
        const char *text; /* NULL: no report */
    } cases[] = {
        {none, true, CHANGE_REQUEST_HANDLER, false, false, NULL},
        {backend, true, CHANGE_REQUEST_HANDLER, false, true, "has a requestHandler"},
        {backend, true, CHANGE_REQUEST_HANDLER | CHANGE_ERROR_HANDLER, false, true,
         "has a requestHandler"},
        {backend, true, CHANGE_REQUEST_HANDLER | CHANGE_REQUEST_MODIFIER, false, false, NULL},
        {backend, true, CHANGE_RESPONSE_MODIFIER, false, false, NULL},
        {none, true, CHANGE_RESPONSE_MODIFIER, false, false, NULL},
        {none, true, CHANGE_FETCH_UPSTREAM, false, true, "called on routes with a service"},
        {none, true, CHANGE_PROGRAM, false, false, NULL},
        {backend, true, CHANGE_PROGRAM, false, false, NULL},
        {none, true, 0, false, true, "none of the functions"},
        {none, true, 0, true, false, "did you mean requestHandler?"},
        {none, false, 0, false, false, NULL},
    };
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char name[] = "r";
        char ns[] = "default";
        struct reported reported = {0};
        struct route r = {.route = {.name = name, .ns = ns, .service = cases[i].service}};
        add_module(&r, 'a', NULL, 0);
        r.modules[0].chooses_upstream = false;
        r.modules[0].knows_functions = cases[i].known;
        r.modules[0].functions = cases[i].functions;
        r.modules[0].misspelt = cases[i].misspelt ? typo : NULL;
        r.modules[0].meant = correct;
        change_chain_check(&r.route, r.facts, on_report, &reported);
        assert_int_equal(reported.is_warning, cases[i].is_warning);
        if (cases[i].text == NULL)
            assert_string_equal(reported.text, "");
        else
            assert_non_null(strstr(reported.text, cases[i].text));
        finish(&r);
    }
}

static void a_worker_finds_a_skipped_guard_by_its_file(void **state)
{
    (void)state;
    static const struct {
        const char *imports; /* members of the compiled form of "app" */
        bool skips;
    } cases[] = {
        {"\"imports\":[\"./check\"],\"importedNames\":[[\"USER\"]]", true},
        {"\"imports\":[\"./check\"],\"importedNames\":[[\"requestModifier\"]]", false},
        {"\"imports\":[\"dgate\",\"./other\"],\"importedNames\":[[],[]]", false},
    };
    char ns[] = "default";
    char app_name[] = "app";
    char check_name[] = "check";
    char tag[] = "site-file:src/check.ts";
    char *names[] = {check_name, app_name};
    char *tags[] = {tag};
    const struct model_route route = {.name = app_name, .ns = ns, .modules = {.v = names, .n = 2}};
    for (size_t i = 0; i < ARRAY_LEN(cases); i++) {
        char text[256];
        struct err e = {0};
        (void)snprintf(text, sizeof(text), "{%s}", cases[i].imports);
        const struct model_module app = {.name = app_name, .compiled = json_loads(text, 0, NULL)};
        const struct model_module check = {.name = check_name,
                                           .tags = {.v = tags, .n = 1},
                                           .compiled = json_pack("{s:[s], s:[s,s]}", "guardExports",
                                                                 "requestModifier", "exportedNames",
                                                                 "requestModifier", "USER")};
        const struct model_module *modules[] = {&check, &app};
        assert_int_equal(change_chain_skips_guard(&route, modules, &e), cases[i].skips);
        assert_int_equal(strstr(e.msg, "\"src/check.ts\" is a library because \"app\"") != NULL,
                         cases[i].skips);
        json_decref(app.compiled);
        json_decref(check.compiled);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(modules_that_are_called_conflict),
        cmocka_unit_test(uncalled_functions_are_reported),
        cmocka_unit_test(a_worker_finds_a_skipped_guard_by_its_file),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
