#include "cluster/turns.h"

uint64_t turns_key(const struct engine_proposal *p)
{
    return p->op_count > 0 && p->guard_count > 0 ? str_hash(p->ops[0].key) : 0;
}

void turns_note_own(struct turns *t, uint64_t key, bool won)
{
    struct turns_win *w = &t->wins[key % TURNS_KEYS];
    if (won && key != 0 && w->key != key)
        *w = (struct turns_win){.key = key};
    else if (!won && w->key == key)
        *w = (struct turns_win){0};
}

void turns_note_loss(struct turns *t, uint64_t key, uint64_t rest_until_ms)
{
    struct turns_win *w = &t->wins[key % TURNS_KEYS];
    if (key != 0 && w->key == key)
        w->rest_until_ms = rest_until_ms;
}

uint64_t turns_next_ms(const struct turns *t, uint64_t key)
{
    const struct turns_win *w = &t->wins[key % TURNS_KEYS];
    return w->key == key ? w->rest_until_ms : 0;
}
