#include "config/model/operations/hidden_input.h"

#include <stdlib.h>

#include "config/model/operations/aliases.h"
#include "config/model/operations/hidden_fields.h"
#include "config/model/operations/hidden_walk.h"
#include "core/base/mem.h"
#include "core/codec/json/json_access.h"

#define GIVE_VALUE "; write the value in place of " HIDDEN_FIELDS_PLACEHOLDER

static bool is_placeholder(const struct hidden_walk_string *s)
{
    return !s->is_name && str_eq(s->text, STR(HIDDEN_FIELDS_PLACEHOLDER));
}

static json_t *find_placeholder(void *user, const struct hidden_walk_string *s)
{
    *(bool *)user |= is_placeholder(s);
    return NULL;
}

bool hidden_input_has_placeholder(enum model_kind kind, const json_t *input)
{
    bool found = false;
    if (hidden_fields_exist_in(kind))
        hidden_walk_each(kind, input, find_placeholder, &found);
    return found;
}

/* --- destinations --- */

struct comparison {
    const json_t *before;
    bool differs;
};

static json_t *compare_destination(void *user, const struct hidden_walk_string *s)
{
    struct comparison *c = user;
    c->differs |= s->is_destination && s->text.len > 0 &&
                  !str_eq(s->text, json_text_str(hidden_walk_at(c->before, str_of(s->path))));
    return NULL;
}

bool hidden_input_has_new_destination(enum model_kind kind, const json_t *before,
                                      const json_t *after)
{
    struct comparison c = {.before = before};
    hidden_walk_each(kind, after, compare_destination, &c);
    return c.differs;
}

/* --- placeholders --- */

struct filling {
    const struct hidden_input *in;
    const json_t *input;
    json_t *stored;
    struct model_problems *problems;
    bool has_failed;
    char *sent; /* the path of a kept value that goes to the resource's destinations */
};

static void reject(struct filling *f, const char *pointer, const char *why)
{
    char *path = mem_printf("%s%s", f->in->base, pointer + (f->in->base[0] == '\0' ? 1 : 0));
    for (char *c = strchr(path, '/'); c != NULL; c = strchr(c, '/'))
        *c = '.';
    model_problems_add(f->problems, path, "%s" GIVE_VALUE, why);
    f->has_failed = true;
    free(path);
}

/* Returns true if a list on the path has lost elements, so that its indexes may have moved. */
static bool has_shrunk(const struct filling *f, struct str path)
{
    for (size_t end = str_index(path, '/', 1); end < path.len;
         end = str_index(path, '/', end + 1)) {
        const struct str parent = str_slice(path, 0, end);
        if (json_array_size(hidden_walk_at(f->input, parent)) <
            json_array_size(hidden_walk_at(f->stored, parent)))
            return true;
    }
    return false;
}

static json_t *fill(void *user, const struct hidden_walk_string *s)
{
    struct filling *f = user;
    if (!is_placeholder(s))
        return NULL;
    json_t *value = hidden_walk_at(f->stored, str_of(s->path));
    if (!json_is_string(value)) {
        reject(f, s->path, "no value is stored here");
    } else if (s->is_element && has_shrunk(f, str_of(s->path))) {
        reject(f, s->path,
               "the list is shorter than the stored one, so it is unclear what to keep");
    } else if (f->sent == NULL && s->is_sent) {
        f->sent = mem_strdup(s->path);
    }
    return json_incref(value);
}

static bool changes_destination(const struct filling *f, const struct model_resource *r)
{
    json_t *wanted = model_encode(r, MODEL_TO_STORE);
    const bool changes = hidden_input_has_new_destination(r->kind, f->stored, wanted);
    json_decref(wanted);
    return changes;
}

struct model_resource *hidden_input_decode(enum model_kind kind, const json_t *input,
                                           const struct hidden_input *in,
                                           struct model_problems *problems)
{
    json_t *resolved = aliases_resolve(kind, json_text_unconst(input));
    struct filling f = {
        .in = in,
        .input = resolved,
        .stored = in->stored != NULL ? model_encode(in->stored, MODEL_TO_STORE) : NULL,
        .problems = problems,
    };
    json_t *filled = hidden_walk_map(kind, resolved, fill, &f);
    struct model_resource *r =
        f.has_failed ? NULL
                     : model_decode(kind, filled, in->source, in->default_ns, in->base, problems);
    if (r != NULL && f.sent != NULL && changes_destination(&f, r)) {
        reject(&f, f.sent, "the stored value would go to another destination");
        model_destroy(r);
        r = NULL;
    }
    free(f.sent);
    json_decref(filled);
    json_decref(f.stored);
    json_decref(resolved);
    return r;
}

/* --- marks --- */

static json_t *add_text(void *user, const struct hidden_walk_string *s)
{
    (void)json_object_setn_new(user, s->text.p, s->text.len, json_true());
    return NULL;
}

void hidden_input_mark_replacements(struct model_resource *r, const struct model_resource *stored)
{
    json_t *marks = stored != NULL ? hidden_fields_marks(stored) : NULL;
    if (marks == NULL)
        return;
    json_t *old = model_encode(stored, MODEL_TO_STORE);
    json_t *new = model_encode(r, MODEL_TO_STORE);
    json_t *old_texts = json_object();
    hidden_walk_each(r->kind, old, add_text, old_texts);
    json_each_member (path, mark, marks) {
        const struct str text = json_text_str(hidden_walk_at(new, str_of(path)));
        if (text.len > 0 && json_object_getn(old_texts, text.p, text.len) == NULL)
            hidden_fields_mark_path(r, path);
    }
    json_decref(old_texts);
    json_decref(new);
    json_decref(old);
}
