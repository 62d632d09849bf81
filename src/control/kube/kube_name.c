#include "control/kube/kube_name.h"

#include <inttypes.h>

#include "core/base/hash.h"
#include "core/base/utf8.h"
#include "core/codec/json/json_path.h"
#include "core/codec/url.h"

enum { OBJECT_NAME_MAX = 253, HASH_SUFFIX_SIZE = 17, TEXT_MAX = 1024 * 1024 };

bool kube_name_is_valid(const char *text)
{
    const size_t len = strlen(text);
    return len > 0 && len <= OBJECT_NAME_MAX && text[0] != '.' &&
           strspn(text, "abcdefghijklmnopqrstuvwxyz0123456789.-") == len;
}

/* SipHash with a fixed key: nobody can choose a name that gets the hash of another one. */
const char *kube_name_host(struct kube_run *t, struct str name)
{
    enum { HOST_MAX = 253 };
    char host[HOST_MAX + 1] = "";
    if (name.len > HOST_MAX)
        return NULL;
    for (size_t i = 0; i < name.len; i++)
        host[i] = str_lower(name.p[i]);
    return kube_run_format(t, "%s", host);
}

uint64_t kube_name_hash(const char *text)
{
    return hash_keyed(&(struct hash_key){.k0 = 1, .k1 = 2}, str_of(text));
}

const char *kube_name_fit(struct kube_run *t, const char *text, size_t max)
{
    assert(max > HASH_SUFFIX_SIZE);
    if (strlen(text) <= max)
        return text;
    return kube_run_format(t, "%.*s-%016" PRIx64,
                           STR_ARG(utf8_cut(str_of(text), max - HASH_SUFFIX_SIZE)),
                           kube_name_hash(text));
}

/* The name of a namespace has no "_". */
const char *kube_name_quota(struct kube_run *t, const char *name, const char *policy_ns,
                            const char *user_ns)
{
    enum { QUOTA_NAME_MAX = 64 };
    if (strcmp(policy_ns, user_ns) == 0)
        return name;
    return kube_name_fit(t, kube_run_format(t, "%s_%s", policy_ns, name), QUOTA_NAME_MAX);
}

const char *kube_name_age(struct kube_run *t, const json_t *object)
{
    return kube_run_format(
        t, "%.20s %.63s/%.253s", json_path_text(object, "metadata.creationTimestamp"),
        json_path_text(object, "metadata.namespace"), json_path_text(object, "metadata.name"));
}

/* Routes of two kinds can have one name and age, and must not have one order. */
const char *kube_name_order(struct kube_run *t, const json_t *object, size_t index)
{
    return kube_run_format(t, "%s %.2s%05zu", kube_name_age(t, object),
                           kube_kind_of(kube_run_key(t).kind)->name, index);
}

static const char *finish_text(struct kube_run *t, struct buf *b)
{
    const char *text = kube_run_format(t, "%s", buf_cstr(b));
    buf_finish(b);
    return text;
}

/* A request may have "*" and ":" as they are, which mean something else in a pattern. */
const char *kube_name_path(struct kube_run *t, const char *path, bool is_prefix)
{
    struct buf b;
    struct str rest = {path, strlen(path)};
    buf_init(&b, TEXT_MAX);
    while (is_prefix && str_ends(rest, STR("/")))
        rest.len--;
    for (size_t i = 0; i < rest.len; i++) {
        const char c = rest.p[i];
        if (c == '*' || (c == ':' && i > 0 && rest.p[i - 1] == '/')) {
            const size_t more = strspn(rest.p + i + 1, "*");
            (void)!buf_addf(&b, "{literal%zu:\\Q%.*s\\E}", i, (int)more + 1, rest.p + i);
            i += more;
        } else if (c == '{' || c == '}') {
            (void)!url_encode(&b, (struct str){&c, 1});
        } else {
            (void)!buf_add(&b, (struct str){&c, 1});
        }
    }
    (void)!buf_add(&b, is_prefix ? STR("/**") : STR(""));
    return finish_text(t, &b);
}

const char *kube_name_literal(struct kube_run *t, const char *text)
{
    struct buf b;
    if (strchr(text, '{') == NULL)
        return text;
    buf_init(&b, TEXT_MAX);
    for (; *text != '\0'; text++)
        (void)!buf_add(&b, *text == '{' ? STR("{brace.open}") : (struct str){text, 1});
    return finish_text(t, &b);
}
