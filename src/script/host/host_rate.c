/* The binding of limit(). js/runtime/builtins/limit.ts checks the types of the arguments. */
#include <stdlib.h>

#include "config/model/routes/rate_limits.h"
#include "core/base/time_units.h"
#include "script/host/host_groups.h"
#include "script/jsc/jsvalue.h"
#include "script/script_rate.h"
#include "script/vm/vm_entry.h"

enum { WINDOW_SIZE = 256 };

/* rateTake(key, window, isClusterWide, cost, isOwed): [0 or the seconds to wait, the tokens left] */
static JSValueRef take(HOST_PARAMETERS)
{
    const struct script_vm *vm = vm_entry_vm();
    if (vm->host.take_token == NULL)
        return jsvalue_throw(ctx, exception, "limit() is not available here");
    struct script_rate rate = {.ns = str_of(vm->entry->realm->ns),
                               .scope = host_flag(ctx, argc, argv, 2) ? RATE_CLUSTER : RATE_NODE};
    char space[WINDOW_SIZE];
    struct str window = {0};
    struct err e = {0};
    if (!jsvalue_into(ctx, host_argument(ctx, argc, argv, 1), space, sizeof(space), &window))
        window = STR("...");
    if (rate_limits_parse_window(window, &rate.window, &e) != ERR_OK)
        return jsvalue_throw(ctx, exception, "limit(): rate \"%.*s\": %s", STR_ARG(window), e.msg);
    const double cost = host_number(ctx, argc, argv, 3);
    rate.is_owed = host_flag(ctx, argc, argv, 4);
    if (!(cost >= 0 && (rate.is_owed || cost <= rate_burst(&rate.window)))) {
        return jsvalue_throw(
            ctx, exception,
            "limit(): the cost %.0f exceeds %u, the most that the rate \"%.*s\" allows at once; "
            "to count it anyway, look first with a cost of 0",
            cost, (unsigned)rate_burst(&rate.window), STR_ARG(window));
    }
    rate.cost = cost < UINT32_MAX ? (uint32_t)cost : UINT32_MAX;
    char *key = jsvalue_copy(ctx, host_argument(ctx, argc, argv, 0), &rate.key.len);
    rate.key.p = key;
    struct script_rate_result result = {0};
    const bool is_counted = vm->host.take_token(vm->host.user, &rate, &result);
    free(key);
    if (!is_counted)
        return jsvalue_throw(ctx, exception, "limit(): " SCRIPT_STATE_NOT_LOADED);
    if ((result.wait_ns == 0 || rate.is_owed) && rate.cost > 0 && vm->entry->run != NULL)
        vm->entry->run->has_effects = true;
    const JSValueRef pair[] = {JSValueMakeNumber(ctx, (double)result.wait_ns / (double)NS_PER_S),
                               JSValueMakeNumber(ctx, result.remaining)};
    return JSObjectMakeArray(ctx, 2, pair, exception);
}

const struct host_function host_rate_functions[] = {{"rateTake", take}, {NULL, NULL}};
