/* "$apr1$" is the MD5 crypt of FreeBSD ("$1$") with another prefix, which crypt(3) lacks. */
#include "core/credentials/htpasswd.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <stdlib.h>

#include "core/base/container.h"

enum { MD5_SIZE = 16, MD5_TEXT = 22, SHA1_SIZE = 20, SHA1_TEXT = 28, SALT_MAX = 8, ROUNDS = 1000 };

static const char ALPHABET[] = "./0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz";

struct md5_hash {
    struct str prefix;
    struct str salt;
    struct str digest;
};

/* A digest under way. After a failure, as without MD5 in FIPS mode, no password matches. */
struct md5 {
    EVP_MD_CTX *context;
    EVP_MD *type;
    bool ok;
};

static bool split_md5(struct str text, struct md5_hash *ret)
{
    const struct str prefix = str_starts(text, STR("$1$")) ? STR("$1$") : STR("$apr1$");
    if (!str_starts(text, prefix))
        return false;
    const struct str rest = str_skip(text, prefix.len);
    const size_t end = str_index(rest, '$', 0);
    if (end > SALT_MAX || rest.len != end + 1 + MD5_TEXT || str_has_control(rest))
        return false;
    *ret = (struct md5_hash){prefix, str_slice(rest, 0, end), str_skip(rest, end + 1)};
    return true;
}

static bool is_sha1(struct str text)
{
    return str_starts(text, STR("{SHA}")) && text.len == strlen("{SHA}") + SHA1_TEXT &&
           str_ends(text, STR("=")) && !str_has_control(text);
}

bool htpasswd_is_hash(struct str text)
{
    struct md5_hash parts;
    return is_sha1(text) || split_md5(text, &parts);
}

static void begin(struct md5 *m)
{
    m->ok = m->ok && EVP_DigestInit_ex(m->context, m->type, NULL) == 1;
}

static void add(struct md5 *m, struct str bytes)
{
    m->ok = m->ok && EVP_DigestUpdate(m->context, bytes.p, bytes.len) == 1;
}

static void end(struct md5 *m, unsigned char out[MD5_SIZE])
{
    m->ok = m->ok && EVP_DigestFinal_ex(m->context, out, NULL) == 1;
}

static void first_round(struct md5 *m, const struct md5_hash *h, struct str password,
                        unsigned char sum[MD5_SIZE])
{
    begin(m);
    add(m, password);
    add(m, h->salt);
    add(m, password);
    end(m, sum);

    begin(m);
    add(m, password);
    add(m, h->prefix);
    add(m, h->salt);
    for (size_t done = 0; done < password.len; done += MD5_SIZE) {
        const size_t left = password.len - done;
        add(m, (struct str){(const char *)sum, left < MD5_SIZE ? left : MD5_SIZE});
    }
    for (size_t bits = password.len; bits != 0; bits >>= 1)
        add(m, (struct str){(bits & 1) != 0 ? "" : password.p, 1});
    end(m, sum);
}

static void encode_md5(const unsigned char sum[MD5_SIZE], char out[MD5_TEXT])
{
    static const unsigned char order[MD5_SIZE] = {12, 6,  0, 13, 7, 1,  14, 8,
                                                  2,  15, 9, 3,  5, 10, 4,  11};
    unsigned bits = 0;
    unsigned count = 0;
    for (size_t i = 0; i < ARRAY_LEN(order); i++) {
        bits |= (unsigned)sum[order[i]] << count;
        for (count += 8; count >= 6; count -= 6, bits >>= 6)
            *out++ = ALPHABET[bits & 63];
    }
    *out = ALPHABET[bits];
}

static bool verify_md5(const struct md5_hash *h, struct str password)
{
    unsigned char sum[MD5_SIZE] = {0};
    char text[MD5_TEXT];
    const struct str previous = {(const char *)sum, MD5_SIZE};
    struct md5 m = {EVP_MD_CTX_new(), EVP_MD_fetch(NULL, "MD5", NULL), false};
    m.ok = m.context != NULL && m.type != NULL;
    first_round(&m, h, password, sum);
    for (unsigned i = 0; i < ROUNDS; i++) {
        begin(&m);
        add(&m, i % 2 != 0 ? password : previous);
        if (i % 3 != 0)
            add(&m, h->salt);
        if (i % 7 != 0)
            add(&m, password);
        add(&m, i % 2 != 0 ? previous : password);
        end(&m, sum);
    }
    EVP_MD_CTX_free(m.context);
    EVP_MD_free(m.type);
    encode_md5(sum, text);
    return m.ok && CRYPTO_memcmp(text, h->digest.p, MD5_TEXT) == 0;
}

bool htpasswd_verify(struct str hash, struct str password)
{
    struct md5_hash parts;
    unsigned char sum[SHA1_SIZE];
    unsigned char text[SHA1_TEXT + 1];
    if (split_md5(hash, &parts))
        return verify_md5(&parts, password);
    assert(is_sha1(hash));
    return EVP_Digest(password.p, password.len, sum, NULL, EVP_sha1(), NULL) == 1 &&
           EVP_EncodeBlock(text, sum, SHA1_SIZE) == SHA1_TEXT &&
           CRYPTO_memcmp(text, hash.p + hash.len - SHA1_TEXT, SHA1_TEXT) == 0;
}

bool htpasswd_next(struct str *rest, struct htpasswd_entry *entry)
{
    while (rest->len > 0) {
        size_t len = 0;
        while (len < rest->len && rest->p[len] != '\n' && rest->p[len] != '\r')
            len++;
        const struct str line = str_trim(str_slice(*rest, 0, len));
        *rest = str_skip(*rest, len);
        *rest = str_skip(*rest, str_starts(*rest, STR("\r\n")) ? 2 : rest->len > 0 ? 1 : 0);
        entry->line++;
        if (line.len == 0 || line.p[0] == '#')
            continue;
        const size_t colon = str_index(line, ':', 0);
        const size_t hash = colon < line.len ? colon + 1 : colon;
        entry->user = str_slice(line, 0, colon);
        entry->hash = str_slice(line, hash, str_index(line, ':', hash));
        return true;
    }
    return false;
}
