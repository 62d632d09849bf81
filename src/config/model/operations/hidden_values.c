#include "config/model/operations/hidden_values.h"

#include <ctype.h>
#include <regex.h>
#include <stdlib.h>
#include <string.h>

#include "core/base/utf8.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/json/json_access.h"

enum {
    VALUE_MIN = 4,     /* shorter values occur everywhere */
    TOKEN_MIN = 20,    /* so many letters and digits in a row are no word */
    COMPARED_MAX = 96, /* bytes of a value; bounds the cost of a search */
};

/* Even a host name may have one. */
static bool has_token(struct str value)
{
    size_t run = 0;
    for (size_t i = 0; i < value.len && run < TOKEN_MIN; i++)
        run = isalnum((unsigned char)value.p[i]) ? run + 1 : 0;
    return run == TOKEN_MIN;
}

#define PORT          "(:[0-9]{1,5})"
#define HOST          "(localhost|([a-z0-9*-]+[.])+[a-z]+|[[][0-9a-f:]+])" PORT "?|[a-z0-9.-]*" PORT
#define RANGE         "([0-9]+([.][0-9]+){3}|[0-9a-f:]*::[0-9a-f:]*)(/[0-9]+)?"
#define ORIGIN        "[a-z0-9]+://([a-z0-9._*-]+|[[][0-9a-f:]+])" PORT "?/?"
#define QUANTITY      "[0-9]{1,5}(ms|[smhd]|[KMG]i?B?)?"
#define WORD          "([a-z]{1,12}|v?[0-9]{1,5})"
#define NAME          "/?" WORD "([-_./]" WORD ")*/?"
#define ADDRESS       HOST "|" RANGE "|" ORIGIN "|" QUANTITY "|true|false"
#define LIST_OF(item) "^(" item ")([, ]+(" item "))*$"

/* Words may be a passphrase, unless the last word of the variable's name says what they are. */
static bool holds_words(struct str name)
{
    return str_has_item(STR("DIR,ENV,ENVIRONMENT,FILE,HOST,LEVEL,MODE,NAME,NAMESPACE,PREFIX,REGION,"
                            "ROOT,SERVICE,STAGE,UPSTREAM,VERSION,ZONE"),
                        str_skip(name, str_after_last(name, '_')));
}

/* A token may be short. So all is secret but addresses, quantities and names such as eu-west-1. */
static bool is_secret(const char *name, struct str value)
{
    static regex_t address;
    static regex_t words;
    static bool is_compiled;
    if (value.len < VALUE_MIN)
        return false;
    if (!is_compiled) {
        const int flags = REG_EXTENDED | REG_NOSUB;
        is_compiled = regcomp(&address, LIST_OF(ADDRESS), flags) == 0 &&
                      regcomp(&words, LIST_OF(ADDRESS "|(" ORIGIN "/)?" NAME), flags) == 0;
    }
    return credential_name_is_hidden(str_of(name)) || has_token(value) || !is_compiled ||
           regexec(holds_words(str_of(name)) ? &words : &address, value.p, 0, NULL, 0) != 0;
}

json_t *hidden_values_of(json_t *variables)
{
    json_t *secrets = json_array();
    json_each_member (name, value, variables) {
        if (is_secret(name, json_text_str(value)))
            json_push_shared(secrets, value);
    }
    return secrets;
}

static int compare(const void *a, const void *b)
{
    return str_cmp(*(const struct str *)a, *(const struct str *)b);
}

/* No value in the index begins with another one, so a text can begin only with its predecessor. */
void hidden_values_init(struct hidden_values *h, const json_t *list)
{
    size_t kept = 0;
    *h = (struct hidden_values){0};
    json_each (item, list) {
        struct str value = utf8_cut(str_trim(json_text_str(item)), COMPARED_MAX);
        /* A site may drop a final slash, and a message may name a path below a pattern. */
        while (value.len > VALUE_MIN && (str_ends(value, STR("/")) || str_ends(value, STR("*"))))
            value.len--;
        if (value.len >= VALUE_MIN)
            vec_push(h, value);
    }
    if (h->n > 0)
        qsort(h->v, h->n, sizeof(h->v[0]), compare);
    for (size_t i = 0; i < h->n; i++) {
        if (kept == 0 || !str_starts(h->v[i], h->v[kept - 1]))
            h->v[kept++] = h->v[i];
    }
    h->n = kept;
}

void hidden_values_finish(struct hidden_values *h)
{
    vec_finish(h);
}

static int compare_start(const void *text, const void *value)
{
    const struct str *t = text;
    const struct str *v = value;
    return str_starts(*t, *v) ? 0 : str_cmp(*t, *v);
}

/* Returns the first value in *text, and moves *text to it; or NULL. */
static const struct str *seek(const struct hidden_values *h, struct str *text)
{
    for (; h->n > 0 && text->len >= VALUE_MIN; *text = str_skip(*text, 1)) {
        const struct str *found = bsearch(text, h->v, h->n, sizeof(h->v[0]), compare_start);
        if (found != NULL)
            return found;
    }
    return NULL;
}

struct str hidden_values_find(const struct hidden_values *h, struct str text)
{
    const struct str *found = seek(h, &text);
    return found != NULL ? *found : (struct str){0};
}

/* The index may have only the start of a value, so the mask extends to the end of the word. */
void hidden_values_mask(const struct hidden_values *h, char *message)
{
    struct str text = str_of(message);
    for (const struct str *found = seek(h, &text); found != NULL; found = seek(h, &text)) {
        const size_t len = found->len + strcspn(text.p + found->len, " ,:\")");
        memset(message + (text.p - message), '*', len);
        text = str_skip(text, len);
    }
}
