/* IPC messages between the control process and workers, framed by core/io/ipc.h. Numbers are u64;
 * byte strings are length-prefixed. */
#ifndef PROCESS_MESSAGES_H
#define PROCESS_MESSAGES_H

enum { MESSAGES_VERSION = 1 };

enum { MESSAGES_FRAME_MAX = 8 * 1024 * 1024, MESSAGES_BACKLOG_MAX = 64 * 1024 * 1024 };

enum message_type {
    /* worker -> control: version, bytes token, slot, applied revision; optionally the highest
     * message type that it knows, and its STORE_FORMAT */
    MESSAGE_HELLO = 1,
    /* control -> worker: version, revision; then the missed changes, as in MESSAGE_STATE */
    MESSAGE_WELCOME,
    /* control -> worker: revision, reload (0/1), count, then per key: table, bytes key */
    MESSAGE_STATE,
    MESSAGE_APPLIED, /* worker -> control: the revision that it now serves */
    /* worker -> control: id, enum script_state_op, bytes ns, bytes module, bytes args (JSON) */
    MESSAGE_CALL,
    MESSAGE_REPLY, /* control -> worker: id, enum err_code, bytes result or message */
    /* control -> worker: control is being replaced; hold calls until the next MESSAGE_WELCOME */
    MESSAGE_PAUSE,
    MESSAGE_PAUSED,      /* worker -> control: no more calls on this link */
    MESSAGE_CERTIFICATE, /* control -> worker: bytes chain, bytes key of proxy.tls (PEM) */
    /* control -> worker: bytes JSON {"id","namespace","module","cron","scheduledTime","deadline"};
     * the deadline is in monotonic milliseconds. The call of a DNS provider has "function",
     * "options" and "record" instead of "cron" and "scheduledTime". */
    MESSAGE_RUN,
    /* control -> worker: bytes ns, bytes service, whose record in core/shm/node_endpoints.h
     * changed */
    MESSAGE_ENDPOINTS,
    /* control -> worker: the settings that change without a new worker. Control's PID, then
     * proxy.redirect_https as a count and bytes for each. Then enum path_ambiguity_option, and
     * proxy.unix_sockets like the first list. */
    MESSAGE_SETTINGS,
    /* control -> worker: empty; the link has a core/geoip/geoip_snapshot.h. A worker attaches its
     * own to MESSAGE_HELLO. */
    MESSAGE_GEOIP,
    /* control -> worker, if pods share state: whether it is available (0/1), count, then per
     * namespace whose state is that of a deleted one: bytes */
    MESSAGE_SHARED_STATE,
    /* control -> worker: empty; report the profiler's samples, and sample for a moment longer */
    MESSAGE_SAMPLE,
};

/* MESSAGE_CALL operations that workers issue for themselves, not for modules.
 * programs/server/control/worker_calls.c routes them. Only append: old workers call a new control
 * process during an upgrade. */
enum {
    MESSAGES_CALL_JWKS = 2000,   /* jwks_fetcher.h */
    MESSAGES_CALL_SESSION,       /* oidc_session_store.h */
    MESSAGES_CALL_TOKEN_REFRESH, /* oidc_refresh.h */
    MESSAGES_CALL_RATES,         /* rate_reports.c */
    MESSAGES_CALL_QUOTA_FLUSH,   /* quota_job.c */
    /* the result of a MESSAGE_RUN: {"id","namespace","module","durationMs"[,"error"]} */
    MESSAGES_CALL_RUN_RESULT = 2100,
    MESSAGES_CALL_DNS_RESULT, /* the same for a DNS provider: acme_provider.h */
    MESSAGES_CALL_SAMPLES,    /* a report of cpu_profile.h */
};

#endif
