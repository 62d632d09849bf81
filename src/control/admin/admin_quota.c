#include "control/admin/admin_quota.h"

#include <stdlib.h>
#include <string.h>

#include "config/model/roles.h"
#include "control/admin/admin_authz.h"
#include "control/admin/admin_request.h"
#include "control/admin/admin_response.h"
#include "core/base/mem.h"

enum {
    JOINS_MAX = 32,
    /* A body within this fraction of the largest size is always accepted: 64 KiB by default. The
     * number of requests bounds these. */
    SMALL_BODY_FRACTION = 256,
};

struct limit {
    size_t requests;
    size_t bodies; /* in multiples of the maximum body size */
};

/* shared applies to a class together with the classes below it. The requests of all non-admins, and
 * those of any one admin, stay below a listener's 1024 connections. */
static const struct {
    struct limit account;
    struct limit shared;
} limits[ADMIN_QUOTA_CLASSES] = {
    [ADMIN_QUOTA_VIEWER] = {{64, 1}, {256, 2}},
    [ADMIN_QUOTA_EDITOR] = {{128, 2}, {512, 6}},
    [ADMIN_QUOTA_ADMIN] = {{256, 4}, {SIZE_MAX, ADMIN_REQUEST_BODIES}},
    [ADMIN_QUOTA_OPEN] = {{SIZE_MAX, ADMIN_REQUEST_BODIES}, {SIZE_MAX, ADMIN_REQUEST_BODIES}},
};

struct admin_quota_account {
    struct hmap_node node;
    struct admin_quota_sum sum;
    size_t backup_bytes; /* restore bodies, which the sums exclude */
    char author[];
};

void admin_quota_init(struct admin_quota *q)
{
    *q = (struct admin_quota){0};
    ilist_init(&q->requests);
    ilist_init(&q->joins);
}

void admin_quota_finish(struct admin_quota *q)
{
    assert(q->accounts.count == 0 && q->join_count == 0);
    hmap_finish(&q->accounts);
}

static enum admin_quota_class class_of(const struct admin_request *rq)
{
    if (!admin_authz_is_authenticated(rq))
        return ADMIN_QUOTA_OPEN;
    if (roles_everywhere(rq->roles) == ROLES_ADMIN)
        return ADMIN_QUOTA_ADMIN;
    return roles_anywhere(rq->roles) >= ROLES_EDITOR ? ADMIN_QUOTA_EDITOR : ADMIN_QUOTA_VIEWER;
}

static bool is_within(struct admin_quota_sum used, struct admin_quota_sum more, struct limit limit,
                      size_t body_max)
{
    return (more.requests == 0 || used.requests + more.requests <= limit.requests) &&
           (more.bytes == 0 || used.bytes + more.bytes <= limit.bodies * body_max);
}

/* Returns true if more fits the quota of rq's account and every shared quota that covers its
 * class. */
static bool fits(const struct admin_request *rq, struct admin_quota_sum more)
{
    const struct admin_quota_use *use = &rq->quota;
    const size_t body_max = rq->admin->options.body_max;
    struct admin_quota_sum used = {0};
    for (enum admin_quota_class c = 0; c < ADMIN_QUOTA_CLASSES; c++) {
        used.requests += rq->admin->quota.classes[c].requests;
        used.bytes += rq->admin->quota.classes[c].bytes;
        if (c >= use->class && !is_within(used, more, limits[c].shared, body_max))
            return false;
    }
    return is_within(use->account->sum, more, limits[use->class].account, body_max);
}

static struct admin_quota_account *get_account(struct admin_quota *q, struct str author)
{
    struct hmap_node *n = hmap_get(&q->accounts, author);
    if (n != NULL)
        return container_of(n, struct admin_quota_account, node);
    struct admin_quota_account *a = mem_alloc(sizeof(*a) + author.len + 1);
    if (author.len > 0)
        memcpy(a->author, author.p, author.len);
    hmap_add(&q->accounts, &a->node, (struct str){a->author, author.len});
    return a;
}

/* A joining server sends its small body at once, so the oldest request is the stalled one. */
static void enter_join(struct admin_request *rq)
{
    struct admin_quota *q = &rq->admin->quota;
    if (q->join_count == JOINS_MAX) {
        struct admin_request *oldest =
            container_of(q->joins.head.next, struct admin_request, quota.node);
        admin_quota_leave(oldest);
        admin_request_shed(oldest, "too many join requests at once: try again");
    }
    ilist_push(&q->joins, &rq->quota.node);
    q->join_count++;
}

bool admin_quota_enter(struct admin_request *rq)
{
    struct admin_quota *q = &rq->admin->quota;
    struct admin_quota_use *use = &rq->quota;
    if (rq->is_join) {
        enter_join(rq);
        return true;
    }
    use->class = class_of(rq);
    use->account = get_account(q, rq->author);
    const bool ok = fits(rq, (struct admin_quota_sum){.requests = 1});
    use->account->sum.requests++;
    q->classes[use->class].requests++;
    ilist_push(&q->requests, &use->node);
    if (!ok) {
        admin_quota_leave(rq);
        admin_request_shed(rq, "too many requests of this account or role at once: try again");
    }
    return ok;
}

void admin_quota_leave(struct admin_request *rq)
{
    struct admin_quota_use *use = &rq->quota;
    if (!ilist_linked(&use->node))
        return;
    struct admin_quota *q = &rq->admin->quota;
    admin_quota_drop_body(rq);
    ilist_remove(&use->node);
    if (use->account == NULL) {
        q->join_count--;
        return;
    }
    q->classes[use->class].requests--;
    if (--use->account->sum.requests == 0) {
        hmap_remove(&q->accounts, &use->account->node);
        free(use->account);
    }
    use->account = NULL;
}

bool admin_quota_add_bytes(struct admin_request *rq, size_t n)
{
    struct admin_quota_use *use = &rq->quota;
    if (use->account == NULL)
        return true; /* join requests are bounded by size and number */
    if (rq->has_large_body) {
        if (use->account->backup_bytes + n > rq->body.max)
            return false;
        use->account->backup_bytes += n;
    } else {
        const bool is_small = use->bytes + n <= rq->admin->options.body_max / SMALL_BODY_FRACTION;
        if (!is_small && !fits(rq, (struct admin_quota_sum){.bytes = n}))
            return false;
        use->account->sum.bytes += n;
        rq->admin->quota.classes[use->class].bytes += n;
    }
    use->bytes += n;
    return true;
}

void admin_quota_drop_body(struct admin_request *rq)
{
    struct admin_quota_use *use = &rq->quota;
    if (use->bytes == 0)
        return;
    if (rq->has_large_body) {
        use->account->backup_bytes -= use->bytes;
    } else {
        use->account->sum.bytes -= use->bytes;
        rq->admin->quota.classes[use->class].bytes -= use->bytes;
    }
    use->bytes = 0;
}

bool admin_quota_has_request(const struct admin_quota *q, const struct exchange_peer *peer)
{
    ilist_for_each (n, &q->requests) {
        const struct exchange *x = container_of(n, struct admin_request, quota.node)->x;
        if (x != NULL && x->peer.port == peer->port && strcmp(x->peer.address, peer->address) == 0)
            return true;
    }
    return false;
}
