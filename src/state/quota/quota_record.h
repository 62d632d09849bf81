/* Quota records: the counts in the store, as system entries (state/change/kv/system_entries.h).
 *
 * A count's key is namespace, month (YYYYMM), quota, unit and caller ID, each followed by a NUL.
 * Other kinds of counts have a sixth part before the unit.
 * Each node has its own record of a count, named by that key and its writer number, so nodes never
 * conflict. The record of QUOTA_RECORD_RESET holds the sums at the last reset. */
#ifndef STATE_QUOTA_QUOTA_RECORD_H
#define STATE_QUOTA_QUOTA_RECORD_H

#include "core/base/buf.h"
#include "core/shm/node_quotas.h"

struct store_read;

enum {
    QUOTA_RECORD_RESET = 1, /* a writer number that no node has */
    QUOTA_RECORD_ID_MAX = 200,
    QUOTA_RECORD_LABEL_MAX = 100,
    QUOTA_RECORD_AMOUNT_SIZE = 32,
};

/* The first byte of the sixth part. No unit begins with one of them. */
enum quota_record_kind {
    QUOTA_RECORD_PLAIN = 0,
    QUOTA_RECORD_MINUTE = '~',  /* a count per minute */
    QUOTA_RECORD_OPEN = '+',    /* the part of a count that open reservations hold */
    QUOTA_RECORD_LABELED = '/', /* the part that was settled with a label */
};

struct quota_record_key {
    struct str ns;
    uint32_t month;
    struct str quota;
    struct str unit;
    struct str id; /* at most QUOTA_RECORD_ID_MAX bytes, without a NUL */
    enum quota_record_kind kind;
    struct str label; /* without a NUL; the key has as much of it as fits */
};

/* Builds a count's key in out. */
struct str quota_record_key(const struct quota_record_key *k, char out[NODE_QUOTAS_KEY_MAX]);
bool quota_record_parse_key(struct str key, struct quota_record_key *ret)
    __attribute__((warn_unused_result));

/* Returns the writer number of a node. name is empty for a standalone server. */
uint64_t quota_record_writer(struct str name);

/* Appends the STORE_ENTRIES key of a record. With writer 0, it is the prefix of all records whose
 * count's key begins with key. out must have room for a store key. */
void quota_record_store_key(struct buf *out, struct str key, uint64_t writer);

/* Splits a STORE_ENTRIES key. Returns false if it is not that of a record. */
bool quota_record_parse_store_key(struct str store_key, struct str *key, uint64_t *writer)
    __attribute__((warn_unused_result));

/* Encodes r as JSON. Decoding sets the caller, period, limit, counts and write ID. */
bool quota_record_encode(struct buf *out, const struct node_quotas_record *r)
    __attribute__((warn_unused_result));
bool quota_record_decode(struct str json, struct node_quotas_record *ret)
    __attribute__((warn_unused_result));

/* Reads a count for a struct node_quotas_loader. */
bool quota_record_load(struct store_read *read, struct str key, uint64_t writer,
                       struct node_quotas_stored *ret);

/* Formats a non-negative amount as users see it. Costs are booked in millionths. */
struct str quota_record_amount(int64_t n, bool is_cost, char out[QUOTA_RECORD_AMOUNT_SIZE]);

#endif
