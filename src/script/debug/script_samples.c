/* The URL of a module's script has the version of its code, which belongs to one realm. A stack
 * belongs to the namespace of its modules, and starts at the outermost of their functions. Frames of
 * the runtime library, whose names are minified, become one "(runtime)". */
#include "script/debug/script_samples.h"

#include <sys/param.h>

#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_access.h"
#include "core/codec/mappings.h"
#include "script/jsc/jsc_sampler.h"
#include "script/modules/script_code.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"

enum { DEPTH_MAX = 128, NAME_MAX_BYTES = 200, WRAPPER_LINES = 1 };

struct source {
    json_int_t id;
    bool is_library;
    const char *ns; /* NULL: not a loaded module */
    struct str module;
    struct mappings mappings;
    json_t *files;
};

struct batch {
    json_t *frames;
    json_t *stacks;
    json_t *indexes; /* in frames, by the engine's position */
    struct source *sources;
    size_t source_count;
};

static json_int_t number_of(const json_t *object, const char *name)
{
    const double n = json_get_number(object, name);
    return n > 0 && n < INT32_MAX ? (json_int_t)n : 0;
}

static void find_code(struct source *s, const struct js_shard *shard, uint64_t version)
{
    hmap_for_each (n, &shard->vm->current->realms) {
        struct realm *r = container_of(n, struct realm, node);
        if (r->shard != shard)
            continue;
        hmap_for_each (c, &r->codes) {
            const struct script_code *code = container_of(c, struct script_code, node);
            if (code->version != version)
                continue;
            s->ns = r->ns;
            if (code->file != NULL)
                s->module = str_of(code->file);
            s->mappings = mappings_split(json_text_str(code->map));
            s->files = s->mappings.files.len > 0 ? json_text_parse(s->mappings.files, NULL) : NULL;
            return;
        }
    }
}

static struct source read_source(const struct js_shard *shard, const json_t *entry)
{
    const struct str url = json_text_member(entry, "url");
    struct source s = {.id = number_of(entry, "sourceID")};
    uint64_t version = 0;
    if (script_code_parse_url(url, &version, &s.module))
        find_code(&s, shard, version);
    s.is_library = url.len > 0 && s.ns == NULL;
    return s;
}

static const struct source *source_of(const struct batch *b, const json_t *frame)
{
    static const struct source native = {0};
    const json_int_t id = number_of(frame, "sourceID");
    for (size_t i = 0; i < b->source_count; i++) {
        if (b->sources[i].id == id)
            return &b->sources[i];
    }
    return &native;
}

static struct str name_of(const json_t *frame)
{
    const struct str name = str_of(json_get_string(frame, "name"));
    return name.len > 0 ? utf8_cut(name, NAME_MAX_BYTES) : STR("(anonymous)");
}

static json_t *describe(const struct source *s, const json_t *frame)
{
    if (s->ns == NULL)
        return json_pack("{s:o}", "name", json_text_string(name_of(frame)));
    const struct str location = json_text_member(frame, "location");
    const json_int_t line = number_of(frame, "line") - WRAPPER_LINES;
    const struct mappings_origin at =
        line > 0 ? mappings_find(&s->mappings, line, number_of(frame, "column"))
                 : (struct mappings_origin){-1, 0};
    const struct str source = json_text_str(json_array_get(s->files, (size_t)at.file));
    const struct str file = str_eq(source, s->module) ? STR("") : utf8_cut(source, NAME_MAX_BYTES);
    return json_pack("{s:o, s:o, s:o*, s:I}", "name", json_text_string(name_of(frame)), "hash",
                     json_text_string(str_slice(location, 0, str_index(location, ':', 0))), "url",
                     json_sprintf("%s/%.*s%s%.*s", s->ns, STR_ARG(s->module),
                                  file.len > 0 ? ":" : "", STR_ARG(file)),
                     "line", (json_int_t)at.line);
}

/* Returns the frame's index in the report, borrowed. */
static json_t *index_of(const struct batch *b, const struct source *s, const json_t *frame)
{
    char key[2 * NAME_MAX_BYTES];
    (void)snprintf(key, sizeof(key), "%lld:%lld:%lld:%.*s", s->id, number_of(frame, "line"),
                   number_of(frame, "column"), STR_ARG(name_of(frame)));
    if (json_object_get(b->indexes, key) == NULL) {
        (void)json_object_set_new_nocheck(b->indexes, key,
                                          json_integer((json_int_t)json_array_size(b->frames)));
        json_push(b->frames, describe(s, frame));
    }
    return json_object_get(b->indexes, key);
}

static void add_stack(const struct batch *b, const json_t *frames)
{
    json_t *stack = json_array();
    const char *ns = NULL;
    bool is_in_library = true;
    for (size_t i = MIN(json_array_size(frames), DEPTH_MAX); i-- > 0;) {
        const json_t *frame = json_array_get(frames, i);
        const struct source *s = source_of(b, frame);
        ns = ns != NULL ? ns : s->ns;
        if (s->ns != NULL ? s->ns != ns : is_in_library)
            continue;
        is_in_library = s->is_library;
        json_push(stack, is_in_library ? json_integer(0) : json_incref(index_of(b, s, frame)));
    }
    if (ns == NULL)
        json_push(stack, json_integer(0));
    json_push(b->stacks, json_pack("{s:s*, s:o}", "namespace", ns, "frames", stack));
}

static void add_shard(struct batch *b, const struct js_shard *shard, bool continues)
{
    engine_state_lock(shard);
    json_t *samples = jsc_sampler_take(shard->group, continues);
    const json_t *sources = json_object_get(samples, "sources");
    const json_t *traces = json_object_get(samples, "traces");
    b->source_count = json_array_size(sources);
    b->sources = mem_calloc(b->source_count + 1, sizeof(*b->sources));
    for (size_t i = 0; i < b->source_count; i++)
        b->sources[i] = read_source(shard, json_array_get(sources, i));
    json_each (trace, traces)
        add_stack(b, json_object_get(trace, "frames"));
    for (size_t i = 0; i < b->source_count; i++)
        json_decref(b->sources[i].files);
    free(b->sources);
    json_decref(samples);
}

json_t *script_samples_take(struct script_vm *vm, bool continues)
{
    if (!jsc_sampler_is_available(NULL))
        return NULL;
    struct batch b = {.frames = json_pack("[{s:s}]", "name", "(runtime)"),
                      .stacks = json_array(),
                      .indexes = json_object()};
    for (size_t i = 0; vm->current != NULL && i < vm->current->shards.count; i++)
        add_shard(&b, &vm->current->shards.v[i], continues);
    jsc_sampler_set_running(continues);
    json_t *report = json_array_size(b.stacks) > 0
                         ? json_pack("{s:O, s:O}", "frames", b.frames, "stacks", b.stacks)
                         : NULL;
    json_decref(b.frames);
    json_decref(b.stacks);
    json_decref(b.indexes);
    return report;
}
