#include "config/file/sites/site_values.h"

#include <stdlib.h>

#include "config/model/fields/fields.h"
#include "config/model/fields/scalar.h"
#include "core/base/buf.h"
#include "core/base/container.h"
#include "core/base/mem.h"
#include "core/codec/http/credential_name.h"
#include "core/codec/json/json_access.h"

#define DIGITS "0123456789"
#define PLAIN  "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ" DIGITS "._/:=@-"

enum { VALUE_MAX = 200, TEXT_MAX = 1024, WORDS_MAX = 16, WORD_SIZE = 48, MS_PER_S = 1000 };

static const int64_t NS_PER_S = 1000000000;

/* Writes a guess as DGate spells it. Returns false if it cannot. */
typedef bool (*write_fn)(struct buf *out, json_t *value);

/* --- words --- */

static bool consists_of(struct str text, const char *chars)
{
    for (size_t i = 0; i < text.len; i++) {
        if (strchr(chars, text.p[i]) == NULL)
            return false;
    }
    return text.len > 0;
}

/* Returns a string that a message may repeat, or an empty one. Variables need a translation. */
static struct str text_of(const json_t *value)
{
    const struct str text = json_text_str(value);
    return text.len > 0 && text.len <= VALUE_MAX && !str_has_control(text) &&
                   strpbrk(text.p, "${") == NULL && !credential_name_in_text(text)
               ? text
               : STR("");
}

/* Consumes a word that ends at a space or a comma. */
static struct str next_word(struct str *rest)
{
    size_t len = 0;
    while (rest->len > 0 && strchr(" ,", rest->p[0]) != NULL)
        *rest = str_skip(*rest, 1);
    while (len < rest->len && strchr(" ,", rest->p[len]) == NULL)
        len++;
    const struct str word = str_slice(*rest, 0, len);
    *rest = str_skip(*rest, len);
    return word;
}

static bool has_name(const char *names, struct str key)
{
    char name[WORD_SIZE];
    for (struct str rest = str_of(names); rest.len > 0;) {
        const struct str word = next_word(&rest);
        (void)snprintf(name, sizeof(name), "%.*s", STR_ARG(word));
        if (fields_is_spelling(name, key))
            return true;
    }
    return false;
}

/* Returns a new list of the words of a string, or of the elements of a list. */
static json_t *words_of(json_t *value)
{
    if (json_is_array(value))
        return json_incref(value);
    if (!json_is_string(value))
        return json_pack("[O?]", value);
    json_t *words = json_array();
    struct str rest = json_text_str(value);
    for (struct str word = next_word(&rest); word.len > 0; word = next_word(&rest))
        json_push(words, json_text_string(word));
    return words;
}

static bool add_text(struct buf *out, struct str text)
{
    if (text.len == 0)
        return false;
    if (consists_of(text, PLAIN) && !consists_of(text, DIGITS ".") &&
        strchr(":@-", text.p[0]) == NULL && !str_ends(text, STR(":")) &&
        !str_has_item(STR("true, false, null"), text))
        return buf_add(out, text);
    json_auto_t *quoted = json_text_string(text);
    return json_text_write(out, quoted);
}

static bool add_list(struct buf *out, json_t *value, write_fn element, bool is_always_list)
{
    json_auto_t *words = words_of(value);
    const size_t n = json_array_size(words);
    const bool is_list = is_always_list || n > 1;
    bool ok = n > 0 && n <= WORDS_MAX && (!is_list || buf_add(out, STR("[")));
    for (size_t i = 0; ok && i < n; i++)
        ok = (i == 0 || buf_add(out, STR(", "))) && element(out, json_array_get(words, i));
    return ok && (!is_list || buf_add(out, STR("]")));
}

/* --- amounts --- */

static bool write_count(struct buf *out, json_t *value)
{
    int64_t n = 0;
    return scalar_int(value, true, &n) && n >= 0 && buf_addf(out, "%lld", (long long)n);
}

static bool write_size(struct buf *out, json_t *value)
{
    int64_t n = 0;
    return write_count(out, value) ||
           (scalar_number(value, true, SCALAR_BYTES, &n) && n > 0 && add_text(out, text_of(value)));
}

/* A bare number is seconds. */
static bool write_duration(struct buf *out, json_t *value)
{
    int64_t n = 0;
    if (scalar_int(value, true, &n))
        return n > 0 && buf_addf(out, "%llds", (long long)n);
    return scalar_duration(value, true, NS_PER_S, &n) && n > 0 && add_text(out, text_of(value));
}

/* nginx counts seconds, as in 3600, and Kong milliseconds, as in 60000. */
static bool write_timeout(struct buf *out, json_t *value)
{
    int64_t n = 0;
    if (scalar_int(value, true, &n) && n > 0 && n % MS_PER_S == 0)
        return buf_addf(out, "%lldms", (long long)n);
    return write_duration(out, value);
}

static bool write_word(struct buf *out, json_t *value)
{
    return add_text(out, text_of(value));
}

static bool write_max_age(struct buf *out, json_t *value)
{
    int64_t ns = 0;
    if (scalar_duration(value, true, NS_PER_S, &ns))
        return ns >= 0 && buf_addf(out, "max-age=%lld", (long long)(ns / NS_PER_S));
    return (str_contains(text_of(value), STR("max-age=")) ||
            str_starts(text_of(value), STR("no-"))) &&
           write_word(out, value);
}

static bool add_period(struct buf *out, struct str name)
{
    static const char *const periods[] = {"s, sec, second", "m, min, minute", "h, hour", "d, day"};
    for (size_t i = 0; i < ARRAY_LEN(periods); i++) {
        if (str_has_item(str_of(periods[i]), name))
            return buf_addf(out, "1%c", periods[i][0]);
    }
    return false;
}

static bool write_period(struct buf *out, json_t *value)
{
    return add_period(out, json_text_str(value)) || write_duration(out, value);
}

static json_t *member_named(json_t *map, const char *names)
{
    json_each_member (key, value, map) {
        if (has_name(names, str_of(key)))
            return value;
    }
    return NULL;
}

/* "5r/s", "100/minute" or "100 per minute" */
static bool write_rate_text(struct buf *out, json_t *value)
{
    static const char *const gaps[] = {"/", "r/", " per ", " requests per ", " req/"};
    const struct str text = text_of(value);
    const size_t digits = strspn(text.p, DIGITS);
    for (size_t i = 0; digits > 0 && i < ARRAY_LEN(gaps); i++) {
        if (!str_starts(str_skip(text, digits), str_of(gaps[i])))
            continue;
        json_auto_t *period = json_text_string(str_skip(text, digits + strlen(gaps[i])));
        return buf_addf(out, "%.*s/", (int)digits, text.p) && write_period(out, period);
    }
    return false;
}

/* Also {requests: 5, per: 1s, burst: 9}, and Kong's {minute: 5}. */
static bool write_rate(struct buf *out, json_t *value)
{
    json_t *count = member_named(value, "requests rate limit max average events");
    json_t *period = member_named(value, "per period window interval duration");
    json_t *burst = member_named(value, "burst");
    void *first = json_object_iter(value);
    if (first == NULL)
        return write_rate_text(out, value);
    if (json_object_size(value) != 1U + (period != NULL ? 1 : 0) + (burst != NULL ? 1 : 0))
        return false;
    if (count == NULL) {
        return json_object_size(value) == 1 && write_count(out, json_object_iter_value(first)) &&
               buf_add(out, STR("/")) && add_period(out, str_of(json_object_iter_key(first)));
    }
    const bool ok = period != NULL ? write_count(out, count) && buf_add(out, STR("/")) &&
                                         write_period(out, period)
                                   : write_rate_text(out, count);
    return ok && (burst == NULL || (buf_add(out, STR(" burst ")) && write_count(out, burst)));
}

/* --- places --- */

static bool write_upstream(struct buf *out, json_t *value)
{
    int64_t port = 0;
    const struct str text = text_of(value);
    if (scalar_int(value, true, &port))
        return port > 0 && port <= UINT16_MAX && buf_addf(out, "localhost:%d", (int)port);
    if (str_starts(text, STR(":")) && consists_of(str_skip(text, 1), DIGITS))
        return buf_addf(out, "localhost%s", text.p);
    return str_contains(text, STR(":")) && add_text(out, text);
}

static bool write_upstreams(struct buf *out, json_t *value)
{
    return add_list(out, value, write_upstream, false);
}

static bool write_url(struct buf *out, json_t *value)
{
    return str_contains(text_of(value), STR("://")) && write_word(out, value);
}

static bool write_urls(struct buf *out, json_t *value)
{
    return add_list(out, value, write_url, true);
}

static bool write_origin(struct buf *out, json_t *value)
{
    return str_eq(text_of(value), STR("*")) ? write_word(out, value) : write_url(out, value);
}

static bool write_origins(struct buf *out, json_t *value)
{
    return add_list(out, value, write_origin, false);
}

static bool write_file(struct buf *out, json_t *value)
{
    const struct str text = text_of(value);
    if (!consists_of(text, PLAIN) || str_contains(text, STR(":")))
        return false;
    return (strchr("./", text.p[0]) != NULL || buf_add(out, STR("./"))) && buf_add(out, text);
}

/* Any other text may be the private key itself. */
static bool write_pem_file(struct buf *out, json_t *value)
{
    const struct str text = text_of(value);
    const size_t dot = str_after_last(text, '.');
    return dot > 0 && str_has_item(STR("pem, crt, cer, key"), str_skip(text, dot)) &&
           write_file(out, value);
}

static bool write_path(struct buf *out, json_t *value)
{
    const struct str text = text_of(value);
    return str_starts(text, STR("/")) && strpbrk(text.p, "* ") == NULL && add_text(out, text);
}

static bool add_prefix(struct buf *out, json_t *value)
{
    const struct str text = text_of(value);
    return str_starts(text, STR("/")) && consists_of(text, PLAIN) &&
           buf_add(out, str_slice(text, 0, text.len - (str_ends(text, STR("/")) ? 1 : 0)));
}

static bool write_prefixed(struct buf *out, json_t *value)
{
    return add_prefix(out, value) && buf_add(out, STR("/{*}"));
}

/* The last word of try_files. */
static bool write_fallback(struct buf *out, json_t *value)
{
    json_auto_t *words = words_of(value);
    return write_path(out, json_array_get(words, json_array_size(words) - 1));
}

static bool write_words(struct buf *out, json_t *value)
{
    return add_list(out, value, write_word, true);
}

static bool write_address(struct buf *out, json_t *value)
{
    const struct str text = text_of(value);
    return consists_of(text, DIGITS "abcdefABCDEF.:/") && add_text(out, text);
}

static bool write_addresses(struct buf *out, json_t *value)
{
    return add_list(out, value, write_address, true);
}

/* --- choices --- */

static bool write_choice(struct buf *out, json_t *value, const char *const *choices)
{
    for (; *choices != NULL; choices++) {
        struct str names = str_of(*choices);
        if (has_name(*choices, text_of(value)))
            return buf_add(out, next_word(&names));
    }
    return false;
}

static bool write_balance(struct buf *out, json_t *value)
{
    static const char *const choices[] = {
        "round_robin rr", "least_conn least_connections least_request",
        "hash ip_hash client_ip_hash", "peak_ewma ewma least_time latency", NULL};
    return write_choice(out, value, choices);
}

static bool write_encoding(struct buf *out, json_t *value)
{
    static const char *const choices[] = {"gzip", "br brotli", "zstd", NULL};
    return write_choice(out, value, choices);
}

static bool write_encodings(struct buf *out, json_t *value)
{
    return add_list(out, value, write_encoding, true);
}

/* --- headers --- */

static bool add_header(struct buf *out, struct str name, struct str value)
{
    return consists_of(name, PLAIN) && !credential_name_hides(name, value) &&
           !str_eq_nocase(name, STR("Host")) && buf_addf(out, "%.*s: ", STR_ARG(name)) &&
           add_text(out, value);
}

/* A map, "NAME VALUE" or "NAME: VALUE". */
static bool write_headers(struct buf *out, json_t *value)
{
    struct str rest = text_of(value);
    struct str name = next_word(&rest);
    const char *gap = "{";
    if (name.len > 0) {
        name.len -= str_ends(name, STR(":")) ? 1 : 0;
        rest = str_ends(rest, STR(" always")) ? str_slice(rest, 0, rest.len - strlen(" always"))
                                              : rest;
        rest = str_trim(rest);
        if (rest.len > 1 && strchr("\"'", rest.p[0]) != NULL && rest.p[rest.len - 1] == rest.p[0])
            rest = str_slice(rest, 1, rest.len - 1);
        return buf_add(out, STR("{")) && add_header(out, name, rest) && buf_add(out, STR("}"));
    }
    json_each_member (key, text, value) {
        if (!buf_add(out, str_of(gap)) || !add_header(out, str_of(key), text_of(text)))
            return false;
        gap = ", ";
    }
    return json_object_size(value) > 0 && buf_add(out, STR("}"));
}

/* --- whole lines --- */

static bool write_strip_line(struct buf *out, json_t *value)
{
    return add_prefix(out, value) && buf_add(out, STR("/**: {stripPath: true}"));
}

/* nginx's "301 URL", "404" and "200 TEXT", or a target alone. */
static bool write_response_line(struct buf *out, json_t *value)
{
    char digits[STR_DIGITS_MAX];
    uint64_t status = 0;
    struct str rest = json_is_integer(value)
                          ? str_from_u64((uint64_t)json_integer_value(value), digits)
                          : text_of(value);
    if (!str_to_u64(next_word(&rest), 599, &status)) {
        return rest.len == 0 && buf_add(out, STR("redirect: ")) &&
               (write_url(out, value) || write_path(out, value));
    }
    rest = str_trim(rest);
    if (status / 100 == 3) {
        return buf_add(out, STR("redirect: {to: ")) && add_text(out, rest) &&
               buf_addf(out, ", status: %d}", (int)status);
    }
    if (rest.len == 0)
        return status >= 200 && buf_addf(out, "respond: %d", (int)status);
    return status >= 200 && buf_addf(out, "respond: {status: %d, text: ", (int)status) &&
           add_text(out, rest) && buf_add(out, STR("}"));
}

/* --- lines --- */

static const struct slot {
    const char *name; /* in a row's "takes" */
    write_fn write;
    const char *guesses; /* the keys that mean it, beside others */
    const char *key;     /* in the line; NULL: the name; "": the slot is the whole line */
} SLOTS[] = {
    {"upstream", write_upstreams, .guesses = "url urls to target servers upstreams"},
    {"backupUrls", .write = write_urls},
    {"folder", write_file, .guesses = "root dir directory path"},
    {"fallback", write_fallback, .guesses = "fallback try_files"},
    {"index", write_words, .guesses = "index"},
    {"module", .write = write_file},
    {"guard", .write = write_file},
    {"methods", .write = write_words},
    {"balance", write_balance, .guesses = "policy algorithm method strategy"},
    {"cookie", write_word, .guesses = "cookie"},
    {"healthPath", write_path, .guesses = "path uri"},
    {"healthInterval", write_duration, .guesses = "interval"},
    {"maxFails", write_count, .guesses = "max_fails failures threshold"},
    {"failTimeout", write_duration, .guesses = "fail_duration timeout"},
    {"retries", write_count, .guesses = "attempts count"},
    {"attemptTimeout", write_timeout, .guesses = "read response"},
    {"connectTimeout", write_timeout, .guesses = "connect dial"},
    {"tlsCaFile", .write = write_pem_file},
    {"rateLimit", .write = write_rate},
    {"maxConcurrent", write_count, .guesses = "amount max"},
    {"maxRequestBody", write_size, .guesses = "max_size body max_request_body_bytes"},
    {"access", write_addresses, .guesses = "allow source_range"},
    {"deny", write_addresses, .guesses = "deny"},
    {"allowCountries", .write = write_words},
    {"usersFile", .write = write_file},
    {"url", write_url, .guesses = "url address"},
    {"responseHeaders", write_words, .guesses = "copy_headers auth_response_headers"},
    {"cors", .write = write_origins},
    {"headers", .write = write_headers},
    {"request", .write = write_headers},
    {"remove", .write = write_words},
    {"Strict-Transport-Security", write_max_age, .guesses = "max_age"},
    {"Content-Security-Policy", .write = write_word},
    {"Cache-Control", .write = write_max_age},
    {"compress", .write = write_encodings},
    {"cache", write_duration, .guesses = "ttl"},
    {"response", write_response_line, .key = ""},
    {"to", write_url, .guesses = "to url"},
    {"status", write_count, .guesses = "status code status_code"},
    {"text", write_word, .guesses = "text body message"},
    {"rewrite", .write = write_path},
    {"prefix", write_prefixed, .key = "rewrite"},
    {"host", write_word, .guesses = "host"},
    {"strip", write_strip_line, .guesses = "strip_prefix prefix", .key = ""},
    {"certFile", write_pem_file, .guesses = "cert certificate cert_file"},
    {"keyFile", write_pem_file, .guesses = "key ssl_certificate_key key_file"},
    {"clientCaFile", write_pem_file, .guesses = "ca client_ca"},
    {"email", write_word, .guesses = "email"},
    {"trusted_proxies", .write = write_addresses},
    {"endpoint", write_url, .guesses = "endpoint url"},
};

/* Consumes a name of takes. Returns NULL at the end. */
static const struct slot *next_slot(struct str *takes)
{
    const struct str name = next_word(takes);
    for (size_t i = 0; i < ARRAY_LEN(SLOTS); i++) {
        if (str_eq(name, str_of(SLOTS[i].name)))
            return &SLOTS[i];
    }
    return NULL;
}

/* Returns the length of the YAML value at the start of an example's text. */
static size_t value_length(const char *text)
{
    size_t n = 0;
    for (int depth = 0; text[n] != '\0'; n++) {
        if (depth == 0 &&
            (strchr(",}", text[n]) != NULL || str_starts(str_of(text + n), STR(" and "))))
            break;
        depth += strchr("[{", text[n]) != NULL ? 1 : strchr("]}", text[n]) != NULL ? -1 : 0;
    }
    return n;
}

/* Returns false, and leaves *lines alone, if they lack the slot or it cannot take value. */
static bool fill(char **lines, const struct slot *slot, json_t *value)
{
    char label[WORD_SIZE];
    struct buf text;
    const char *key = slot->key != NULL ? slot->key : slot->name;
    (void)snprintf(label, sizeof(label), "%s%s", key, *key != '\0' ? ": " : "");
    const char *at = strstr(*lines, label);
    buf_init(&text, TEXT_MAX);
    const bool ok = at != NULL && slot->write(&text, value);
    if (ok) {
        at += strlen(label);
        char *filled = mem_printf("%.*s%s%s", (int)(at - *lines), *lines, buf_cstr(&text),
                                  *key != '\0' ? at + value_length(at) : "");
        free(*lines);
        *lines = filled;
    }
    buf_finish(&text);
    return ok;
}

static const struct slot *slot_for(struct str takes, struct str key)
{
    const struct slot *slot = NULL;
    while ((slot = next_slot(&takes)) != NULL && !has_name(slot->guesses, key))
        continue;
    return slot;
}

/* Returns true if each member has found its slot. */
/* NOLINTNEXTLINE(misc-no-recursion): the parser limits the depth */
static bool fill_members(char **lines, struct str takes, json_t *map)
{
    bool is_whole = json_object_size(map) > 0;
    json_each_member (key, value, map) {
        const struct slot *slot = slot_for(takes, str_of(key));
        if ((slot == NULL || !fill(lines, slot, value)) && !fill_members(lines, takes, value))
            is_whole = false;
    }
    return is_whole;
}

char *site_values_fill(const char *lines, const char *takes, struct str key, json_t *value,
                       bool *is_whole)
{
    char *filled = mem_strdup(lines);
    struct str rest = str_of(takes);
    const struct slot *slot = slot_for(rest, key);
    slot = slot != NULL ? slot : next_slot(&rest);
    *is_whole =
        slot != NULL && (fill(&filled, slot, value) || fill_members(&filled, str_of(takes), value));
    return filled;
}
