#include "config/model/modules/builtin_modules.h"

#include <assert.h>
#include <pthread.h>

#include "config/model/modules/module_uses.h"
#include "config/model/modules/options_schema.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

enum { NAMES_MAX = 16 * 1024 };

/* One for each file, filled on first use. All routes get the same compiled form, which is how a
 * realm recognizes an instance that they share. */
static struct model_resource *modules;

static const struct model_resource *load(size_t index)
{
    static char none[] = "";
    static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER; /* control also reads on a thread */
    (void)pthread_mutex_lock(&lock);
    if (modules == NULL) {
        size_t count = index + 1;
        while (builtin_modules_files[count].name != NULL)
            count++;
        modules = mem_calloc(count, sizeof(*modules));
    }
    struct model_module *m = &modules[index].module;
    if (m->name == NULL) {
        modules[index].kind = MODEL_MODULE;
        *m = (struct model_module){
            .name = mem_strdup(builtin_modules_files[index].name),
            .ns = none,
            .version_of = none,
            .scope = MODEL_MODULE_SCOPE_NAMESPACE,
            .compiled = json_text_parse(str_of(builtin_modules_files[index].compiled), NULL),
        };
        assert(m->compiled != NULL);
    }
    (void)pthread_mutex_unlock(&lock);
    return &modules[index];
}

const struct model_resource *builtin_modules_resource(struct str name)
{
    for (size_t i = 0; builtin_modules_files[i].name != NULL; i++)
        if (str_eq(name, str_of(builtin_modules_files[i].name)))
            return load(i);
    return NULL;
}

const struct model_module *builtin_modules_find(struct str name)
{
    const struct model_resource *r = builtin_modules_resource(name);
    return r != NULL ? &r->module : NULL;
}

json_t *builtin_modules_schema(const char *name)
{
    const struct model_module *m = builtin_modules_find(str_of(name));
    return m != NULL ? options_schema_of(m->compiled) : NULL;
}

json_t *builtin_modules_schemas(void)
{
    json_t *all = json_object();
    for (const struct builtin_modules_file *f = builtin_modules_files; f->name != NULL; f++)
        json_put(all, f->name, json_deep_copy(builtin_modules_schema(f->name)));
    return all;
}

bool builtin_modules_are_used(const struct model_resource *r)
{
    bool found = false;
    struct module_uses uses = module_uses_of(r);
    for (size_t i = 0; i < uses.n && !found; i++)
        found = builtin_modules_find(str_of(uses.v[i].module)) != NULL;
    vec_finish(&uses);
    return found;
}

int builtin_modules_format(const struct model_resource *r)
{
    int format = 0;
    struct module_uses uses = module_uses_of(r);
    for (size_t i = 0; i < uses.n; i++) {
        const int since =
            options_schema_format(builtin_modules_schema(uses.v[i].module), uses.v[i].options);
        if (since > format)
            format = since;
    }
    vec_finish(&uses);
    return format;
}

char *builtin_modules_names(void)
{
    struct buf text;
    buf_init(&text, NAMES_MAX);
    for (size_t i = 0; builtin_modules_files[i].name != NULL; i++)
        (void)!buf_addf(&text, "%s%s", i > 0 ? ", " : "", builtin_modules_files[i].name);
    char *names = mem_strdup(buf_cstr(&text));
    buf_finish(&text);
    return names;
}
