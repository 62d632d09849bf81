#include "script/debug/script_inspector.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <stdlib.h>
#include <sys/param.h>
#include <sys/socket.h>
#include <unistd.h>

#include "core/base/mem.h"
#include "core/base/now.h"
#include "core/base/paused_time.h"
#include "core/codec/inspector/inspector_frame.h"
#include "core/codec/json/json.h"
#include "core/io/ipc.h"
#include "script/jsc/clock_gettime.h"
#include "script/jsc/jsc_inspector.h"
#include "script/vm/engine_state.h"
#include "script/vm/realm.h"
#include "script/vm/script_vm.h"
#include "script/vm/vm_entry.h"

enum {
    POLL_MS = 20,
    SAME_PAUSE_MS = 3,
    BREAKPOINTS_WAIT_MS = 30000,
    COMMAND_CPU_MS = 1000,
    ADDRESS_SIZE = 64
};

static struct {
    struct script_vm *vm; /* NULL: not open */
    int engine;           /* the socket of the engine */
    int notices;          /* ours; blocking */
    char *ns;             /* of the last script; NULL: the engine's inspector has not started */
    uint64_t stopped_ns;  /* when the last pause began */
    uint64_t turn;        /* of the loop, at that time */
    struct timeout poll;
} inspector;

static bool notify(json_t *notice)
{
    struct buf frame;
    buf_init(&frame, INSPECTOR_FRAME_MAX);
    bool ok = inspector_frame_write_notice(&frame, notice);
    while (ok && frame.len > 0) {
        const ssize_t n =
            TEMP_FAILURE_RETRY(send(inspector.notices, buf_str(&frame).p, frame.len, MSG_NOSIGNAL));
        ok = n > 0;
        buf_consume(&frame, ok ? (size_t)n : 0);
    }
    buf_finish(&frame);
    json_decref(notice);
    return ok;
}

static void restart_cpu_limit(struct vm_entry *e, uint64_t cpu_ms)
{
    e->cpu_ms = cpu_ms;
    e->extra_ns = 0;
    e->started_ns = e->entered_ns = clock_gettime_thread_ns();
    if (e->shared_ns != 0)
        e->shared_ns = e->started_ns;
}

/* Each command has its own CPU limit. In a pause the engine defers a termination, which then ends the
 * request. */
static void after_command(void)
{
    struct script_vm *vm = inspector.vm;
    if (vm->entry == NULL)
        return;
    restart_cpu_limit(vm->entry, vm->entry->cpu_ms);
    if (vm->entry->stopped == SCRIPT_CPU && vm->entry->program == NULL)
        vm_entry_resume(vm->entry);
    vm->host.progressed(vm->host.user);
}

/* Calls that follow each other closely belong to one pause, so that their roundings do not add up. */
static uint64_t pause_start_ns(void)
{
    if (now_mono_ns() - inspector.stopped_ns > SAME_PAUSE_MS * NS_PER_MS ||
        inspector.turn != loop_turns(inspector.vm->loop)) {
        loop_invalidate_clock(inspector.vm->loop);
        inspector.stopped_ns = loop_now_ns(inspector.vm->loop);
        inspector.turn = loop_turns(inspector.vm->loop);
    }
    return inspector.stopped_ns;
}

/* Sets the clock back to at_ns, or to a later time that evaluated code has made the loop read. */
static void stop_clock(uint64_t at_ns)
{
    at_ns = MAX(at_ns, (loop_now_ms(inspector.vm->loop) + 1) * NS_PER_MS);
    const uint64_t now = now_mono_ns();
    paused_time_total_ms += now > at_ns ? (now - at_ns) / NS_PER_MS : 0;
}

/* Waits briefly for commands and executes them, while the clock stands still. */
static void serve_paused(void)
{
    struct script_vm *vm = inspector.vm;
    struct vm_entry none = {0};
    struct vm_entry *e = vm->entry != NULL ? vm->entry : &none;
    struct pollfd fds[] = {{.fd = inspector.engine, .events = POLLIN},
                           {.fd = inspector.notices, .events = POLLIN}};
    const uint64_t cpu_ms = e->cpu_ms;
    const uint64_t began_ns = pause_start_ns();
    if (!jsc_inspector_has_work())
        (void)poll(fds, ARRAY_LEN(fds), POLL_MS);
    stop_clock(began_ns);
    restart_cpu_limit(e, MAX(cpu_ms, COMMAND_CPU_MS));
    jsc_inspector_work();
    restart_cpu_limit(e, cpu_ms);
    stop_clock(began_ns);
    vm->host.progressed(vm->host.user);
}

/* A command may evaluate code, which needs a VM entry to call the host. */
static void on_poll(struct timeout *t)
{
    struct vm_entry entry;
    timeout_set(t, POLL_MS);
    if (engine_state_is_releasing(inspector.vm) || !jsc_inspector_has_work())
        return;
    struct realm *realm = realm_get(js_engine_current(inspector.vm), str_of(inspector.ns), NULL);
    if (realm == NULL)
        return;
    vm_entry_begin(&entry, realm, NULL, NULL, STR("(debugger)"));
    jsc_inspector_work();
    engine_state_drain_microtasks(realm->shard);
    (void)vm_entry_end(&entry);
    timeout_set(t, 1);
}

static void await_breakpoints(const char *module)
{
    char reply[ADDRESS_SIZE];
    const uint64_t due_ms = paused_time_ms() + BREAKPOINTS_WAIT_MS;
    while (recv(inspector.notices, reply, sizeof(reply), MSG_DONTWAIT) < 0) {
        if (paused_time_ms() >= due_ms) {
            log_warn("script", "the debugger does not respond: module %s runs without breakpoints",
                     module);
            return;
        }
        serve_paused();
    }
}

void script_inspector_add(const struct realm *realm, const struct model_module *m, const char *url)
{
    if (inspector.vm == NULL)
        return;
    if (inspector.ns == NULL)
        jsc_inspector_start(inspector.engine, serve_paused, after_command);
    free(inspector.ns);
    inspector.ns = mem_strdup(realm->ns);
    timeout_set(&inspector.poll, POLL_MS);
    jsc_inspector_expose(realm->ctx);
    if (notify(json_pack("{s:{s:s, s:s, s:s, s:O*, s:O}}", "script", "url", url, "namespace",
                         realm->ns, "name", m->name, "map", json_object_get(m->compiled, "map"),
                         "js", json_object_get(m->compiled, "js"))))
        await_breakpoints(m->name);
}

void script_inspector_log(const struct script_line *line)
{
    static const char *const types[] = {
        [LOG_DEBUG] = "debug", [LOG_INFO] = "log", [LOG_WARN] = "warning", [LOG_ERROR] = "error"};
    if (inspector.vm != NULL && (size_t)line->level < ARRAY_LEN(types))
        (void)notify(json_pack("{s:{s:s?, s:o}}", "log", "type", types[line->level], "text",
                               json_text_string(line->text)));
}

void script_inspector_open(struct script_vm *vm)
{
    const char *name = getenv(INSPECTOR_FRAME_VARIABLE);
    char text[ADDRESS_SIZE] = "";
    struct err e = {0};
    if (name == NULL)
        return;
    (void)snprintf(text + 1, sizeof(text) - 1, "%s", name);
    const struct str address = {text, 1 + strlen(text + 1)};
    inspector.engine = jsc_inspector_is_available(&e) ? ipc_connect(address, &e) : -1;
    inspector.notices = inspector.engine >= 0 ? ipc_connect(address, &e) : -1;
    if (inspector.notices < 0) {
        log_error("script", "cannot connect to the debugger: %s", e.msg);
        return;
    }
    (void)fcntl(inspector.notices, F_SETFL, 0);
    inspector.vm = vm;
    vm->is_inspected = true;
    timeout_init(&inspector.poll, vm->loop, on_poll);
    jsc_inspector_prepare_process();
}

void script_inspector_close(void)
{
    if (inspector.vm != NULL)
        timeout_finish(&inspector.poll);
}
