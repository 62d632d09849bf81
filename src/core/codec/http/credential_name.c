#include "core/codec/http/credential_name.h"

#include "core/base/container.h"

#define WORD(text)                                                                                 \
    {                                                                                              \
        text, sizeof(text) - 1                                                                     \
    }

/* docs/guides/traffic/caching.md repeats both lists. */
static const struct str endings[] = {
    WORD("assertion"), WORD("auth"),       WORD("authentication"), WORD("authorization"),
    WORD("cookie"),    WORD("credential"), WORD("credentials"),    WORD("jwt"),
    WORD("key"),       WORD("password"),   WORD("secret"),         WORD("session"),
    WORD("sessionid"), WORD("signature"),  WORD("token"),
};
static const struct str exceptions[] = {WORD("idempotencykey")};

static bool is_alphanumeric(char lower)
{
    return (lower >= 'a' && lower <= 'z') || (lower >= '0' && lower <= '9');
}

static bool ends_with(struct str name, struct str word)
{
    while (name.len > 0 && word.len > 0) {
        const char c = str_lower(name.p[--name.len]);
        if (c == word.p[word.len - 1])
            word.len--;
        else if (is_alphanumeric(c))
            return false;
    }
    return word.len == 0;
}

static bool ends_with_any(struct str name, const struct str *words, size_t n)
{
    for (size_t i = 0; i < n; i++) {
        if (ends_with(name, words[i]))
            return true;
    }
    return false;
}

bool credential_name_matches(struct str name)
{
    return ends_with_any(name, endings, ARRAY_LEN(endings)) &&
           !ends_with_any(name, exceptions, ARRAY_LEN(exceptions));
}

/* --- display --- */

static const struct str hidden_parts[] = {
    WORD("assertion"), WORD("auth"),      WORD("cookie"), WORD("credential"), WORD("jwt"),
    WORD("key"),       WORD("pass"),      WORD("pwd"),    WORD("salt"),       WORD("secret"),
    WORD("session"),   WORD("signature"), WORD("token"),
};

static bool is_public(struct str name)
{
    return str_starts_nocase(name, STR("access-control-")) ||
           str_eq_nocase(name, STR("www-authenticate"));
}

enum { PART_MIN = 3 };

/* The first PART_MIN letters as one number, in lower case. */
static inline uint32_t start_of(const char *p)
{
    return (uint32_t)((uint8_t)p[0] | (uint8_t)p[1] << 8 | (uint8_t)p[2] << 16) | 0x202020U;
}

/* The access log calls this for each letter of a parameter's name. Unrolled, the loop compares one
 * number with constants. */
static inline bool starts_with_hidden_part(struct str rest)
{
    const uint32_t start = start_of(rest.p);
#pragma GCC unroll 16
    for (size_t i = 0; i < ARRAY_LEN(hidden_parts); i++) {
        if (start_of(hidden_parts[i].p) == start && str_starts_nocase(rest, hidden_parts[i])) {
            return !str_starts_nocase(rest, STR("keyword")) &&
                   (!str_starts_nocase(rest, STR("author")) ||
                    str_starts_nocase(rest, STR("authori")));
        }
    }
    return start == start_of("sig") && str_eq_nocase(rest, STR("sig"));
}

bool credential_name_is_hidden(struct str name)
{
    for (size_t at = 0; at + PART_MIN <= name.len; at++) {
        if (starts_with_hidden_part(str_skip(name, at)))
            return !is_public(name);
    }
    return false;
}

bool credential_name_hides(struct str name, struct str value)
{
    const bool has_scheme =
        str_starts_nocase(value, STR("Bearer ")) || str_starts_nocase(value, STR("Basic "));
    return credential_name_is_hidden(name) || (has_scheme && !is_public(name));
}

/* Matches the form of crypt(5), "$ID$" and a long rest, and the "{SHA}" of htpasswd. */
static bool starts_with_hash(struct str text)
{
    enum { ID_MAX = 8, REST_MIN = 20 };
    size_t at = 1;
    while (at < text.len && at <= ID_MAX && is_alphanumeric(text.p[at]))
        at++;
    if (str_starts(text, STR("{SHA}")))
        at = STR("{SHA}").len - 1;
    else if (text.p[0] != '$' || at == 1 || at == text.len || text.p[at] != '$')
        return false;
    for (size_t i = at + 1; i <= at + REST_MIN; i++) {
        if (i == text.len || (!is_alphanumeric(str_lower(text.p[i])) &&
                              str_index(STR("./$=,+"), text.p[i], 0) == STR("./$=,+").len))
            return false;
    }
    return true;
}

static bool has_url_credential(struct str text)
{
    const struct str rest = str_skip(text, str_index(text, '/', 0));
    if (str_starts(rest, STR("//")) && str_index(rest, '@', 0) < str_index(rest, '/', 2))
        return true;
    for (size_t at = str_index(text, '?', 0); at < text.len;) {
        const struct str pair = str_slice(text, at + 1, str_index(text, '&', at + 1));
        const size_t equals = str_index(pair, '=', 0);
        if (equals + 1 < pair.len && pair.p[equals + 1] != '{' && /* else a template */
            credential_name_is_hidden(str_slice(pair, 0, equals)))
            return true;
        at += pair.len + 1;
    }
    return false;
}

bool credential_name_in_text(struct str text)
{
    for (size_t at = 0; at < text.len; at++) {
        if ((text.p[at] == '$' || text.p[at] == '{') && starts_with_hash(str_skip(text, at)))
            return true;
    }
    return str_index(text, ' ', 0) == text.len && has_url_credential(text);
}
