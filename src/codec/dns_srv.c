#include "codec/dns_srv.h"

#include <string.h>

#include "base/mem.h"

enum { TYPE_A = 1, TYPE_CNAME = 5, TYPE_AAAA = 28, TYPE_SRV = 33, CLASS_IN = 1 };
enum { NAME_SIZE = 256, LABEL_MAX = 63, POINTER = 0xc0, POINTERS_MAX = 128 };
enum section { ANSWER, AUTHORITY, ADDITIONAL, SECTION_COUNT };

/* After a read past the end, it sets bad and returns zeros. */
struct reader {
    struct str message;
    size_t at;
    bool bad;
};

static uint32_t read_number(struct reader *r, size_t bytes)
{
    uint32_t n = 0;
    r->bad = r->bad || r->at + bytes > r->message.len;
    for (size_t i = 0; !r->bad && i < bytes; i++)
        n = n << 8 | (uint8_t)r->message.p[r->at++];
    return n;
}

static void read_label(struct reader *r, size_t len, char *to)
{
    for (size_t i = 0; i < len; i++) {
        const uint32_t c = read_number(r, 1);
        to[i] = str_lower((char)(c > ' ' && c < 0x7f && c != '.' && c != '\\' ? c : '?'));
    }
    to[len] = '.';
}

/* RFC 1035 section 4.1.4. */
static void read_name(struct reader *r, char ret[NAME_SIZE])
{
    size_t len = 0;
    size_t resume = 0;
    uint32_t pointers = 0;
    uint32_t label = 0;
    while (!r->bad && (label = read_number(r, 1)) != 0) {
        if (label >= POINTER && pointers++ < POINTERS_MAX) {
            const size_t target = (label - POINTER) << 8 | read_number(r, 1);
            resume = resume != 0 ? resume : r->at;
            r->at = target;
        } else if (label > LABEL_MAX || len + label + 2 >= NAME_SIZE) {
            r->bad = true;
        } else {
            read_label(r, label, ret + len);
            len += label + 1;
        }
    }
    if (len == 0)
        ret[len++] = '.';
    ret[len] = '\0';
    r->at = resume != 0 ? resume : r->at;
}

static void read_srv(struct reader *r, struct dns_srv *s)
{
    char target[NAME_SIZE];
    struct dns_srv_record record = {0};
    record.priority = (uint16_t)read_number(r, 2);
    record.weight = (uint16_t)read_number(r, 2);
    record.port = (uint16_t)read_number(r, 2);
    read_name(r, target);
    record.target = mem_strdup(target);
    vec_push(&s->records, record);
}

static void read_address(struct reader *r, const char *name, size_t len, struct dns_srv *s)
{
    struct dns_srv_address a = {mem_strdup(name), {.bytes = {[10] = 0xff, 0xff}}};
    for (size_t i = sizeof(a.address.bytes) - len; i < sizeof(a.address.bytes); i++)
        a.address.bytes[i] = (uint8_t)read_number(r, 1);
    vec_push(&s->addresses, a);
}

static void read_record(struct reader *r, enum section section, struct dns_srv *s)
{
    char name[NAME_SIZE];
    read_name(r, name);
    const uint32_t type = read_number(r, 2);
    const bool is_internet = read_number(r, 2) == CLASS_IN;
    uint32_t ttl = read_number(r, 4);
    const size_t len = read_number(r, 2);
    const size_t end = r->at + len;
    const bool is_answer = is_internet && section == ANSWER;
    const bool is_address =
        is_internet && section == ADDITIONAL && (type == TYPE_A || type == TYPE_AAAA);
    if (is_answer && type == TYPE_SRV)
        read_srv(r, s);
    else if (is_address)
        read_address(r, name, type == TYPE_A ? 4 : 16, s);
    else
        r->at = end;
    r->bad = r->bad || r->at != end || end > r->message.len;
    ttl = ttl <= INT32_MAX ? ttl : 0; /* RFC 2181 section 8 */
    if ((is_address || (is_answer && (type == TYPE_SRV || type == TYPE_CNAME))) && ttl < s->ttl_s)
        s->ttl_s = ttl;
}

static int by_name(const void *a, const void *b)
{
    const struct dns_srv_address *x = a;
    const struct dns_srv_address *y = b;
    return strcmp(x->name, y->name);
}

bool dns_srv_parse(struct str message, struct dns_srv *ret)
{
    struct reader r = {.message = message, .at = 4}; /* after the ID and the flags */
    uint32_t counts[SECTION_COUNT];
    *ret = (struct dns_srv){.ttl_s = UINT32_MAX};
    const uint32_t questions = read_number(&r, 2);
    for (size_t i = 0; i < SECTION_COUNT; i++)
        counts[i] = read_number(&r, 2);
    for (uint32_t i = 0; i < questions && !r.bad; i++) {
        char name[NAME_SIZE];
        read_name(&r, name);
        (void)read_number(&r, 4); /* type and class */
    }
    for (enum section section = ANSWER; section < SECTION_COUNT; section++)
        for (uint32_t i = 0; i < counts[section] && !r.bad; i++)
            read_record(&r, section, ret);
    if (r.bad)
        dns_srv_finish(ret);
    else if (ret->addresses.n > 1)
        qsort(ret->addresses.v, ret->addresses.n, sizeof(ret->addresses.v[0]), by_name);
    return !r.bad;
}

void dns_srv_finish(struct dns_srv *s)
{
    for (size_t i = 0; i < s->records.n; i++)
        free(s->records.v[i].target);
    for (size_t i = 0; i < s->addresses.n; i++)
        free(s->addresses.v[i].name);
    vec_finish(&s->records);
    vec_finish(&s->addresses);
}

size_t dns_srv_find(const struct dns_srv *s, const char *target, size_t *first)
{
    size_t low = 0;
    size_t high = s->addresses.n;
    while (low < high) {
        const size_t middle = (low + high) / 2;
        if (strcmp(s->addresses.v[middle].name, target) < 0)
            low = middle + 1;
        else
            high = middle;
    }
    while (high < s->addresses.n && strcmp(s->addresses.v[high].name, target) == 0)
        high++;
    *first = low;
    return high - low;
}
