/* IDNA bindings: ICU's UTS #46 for international host names, with the flags of the URL standard
 * (https://url.spec.whatwg.org/#idna). */
#include <stdlib.h>

#include "core/base/mem.h"
#include "script/host/host_groups.h"
#include "script/jsc/icu_library.h"
#include "script/jsc/jsbytes.h"
#include "script/jsc/jsvalue.h"

/* ICU's time grows with the square of the length. DNS allows 253 bytes. */
enum { DOMAIN_MAX = 16 * 1024 };

/* From unicode/uidna.h and unicode/utypes.h. A status above 0 is a failure. */
enum {
    CHECK_BIDI = 0x04,
    CHECK_JOINERS = 0x08,
    NONTRANSITIONAL = 0x10 | 0x20,
    ERRORS_OF_LENGTH = 0x01 | 0x02 | 0x04,  /* VerifyDnsLength is false */
    ERRORS_OF_HYPHENS = 0x08 | 0x10 | 0x20, /* CheckHyphens is false */
    BUFFER_OVERFLOW = 15,
};

struct idna_info {
    int16_t size;
    int8_t flags[2];
    uint32_t errors;
    int32_t reserved[2];
};

typedef int32_t (*convert_fn)(const void *idna, const char *name, int32_t len, char *to,
                              int32_t capacity, struct idna_info *info, int *status);

static struct {
    void *(*open)(uint32_t options, int *status);
    void (*close)(void *idna);
    convert_fn to_ascii;
    convert_fn to_unicode;
} icu;

static bool load_icu(void)
{
    return icu.open != NULL ||
           (icu_library_find("uidna_close", (void *)&icu.close) &&
            icu_library_find("uidna_nameToASCII_UTF8", (void *)&icu.to_ascii) &&
            icu_library_find("uidna_nameToUnicodeUTF8", (void *)&icu.to_unicode) &&
            icu_library_find("uidna_openUTS46", (void *)&icu.open));
}

/* Returns undefined if the name is invalid. */
static JSValueRef convert(JSContextRef ctx, convert_fn f, struct str name)
{
    struct idna_info info = {.size = sizeof(info)};
    int status = 0;
    void *idna = icu.open(CHECK_BIDI | CHECK_JOINERS | NONTRANSITIONAL, &status);
    /* The first call only measures. ICU does nothing while the status is a failure. */
    const int32_t len = f(idna, name.p, (int32_t)name.len, NULL, 0, &info, &status);
    char *text = mem_alloc((size_t)len + 1);
    status = status == BUFFER_OVERFLOW ? 0 : status;
    (void)f(idna, name.p, (int32_t)name.len, text, len + 1, &info, &status);
    icu.close(idna);
    const uint32_t errors = info.errors & ~(uint32_t)(ERRORS_OF_LENGTH | ERRORS_OF_HYPHENS);
    const JSValueRef v = status <= 0 && errors == 0
                             ? jsvalue_text(ctx, (struct str){text, (size_t)len})
                             : JSValueMakeUndefined(ctx);
    free(text);
    return v;
}

/* convertDomain(name, toUnicode): undefined if the name is invalid */
static JSValueRef convert_domain(HOST_PARAMETERS)
{
    struct jsbytes name;
    if (!load_icu())
        return jsvalue_throw(ctx, exception, "the server's ICU library lacks IDNA");
    const convert_fn f = host_flag(ctx, argc, argv, 1) ? icu.to_unicode : icu.to_ascii;
    const bool fits =
        jsbytes_open(&name, ctx, host_argument(ctx, argc, argv, 0)) && name.s.len <= DOMAIN_MAX;
    const JSValueRef v = fits ? convert(ctx, f, name.s) : JSValueMakeUndefined(ctx);
    jsbytes_close(&name);
    return v;
}

const struct host_function host_idna_functions[] = {{"convertDomain", convert_domain},
                                                    {NULL, NULL}};
