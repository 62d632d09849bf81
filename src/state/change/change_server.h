/* The settings of the server that decide whether a route has a guard gap. */
#ifndef STATE_CHANGE_CHANGE_SERVER_H
#define STATE_CHANGE_CHANGE_SERVER_H

struct change_server {
    unsigned ambiguity_options; /* enum path_ambiguity_option */
};

#endif
