/* The store's place: a relative storage.dir starts at the directory of the file, so that a file has
 * one store wherever it is started. */
#ifndef CONFIG_FILE_LOAD_STORAGE_PLACE_H
#define CONFIG_FILE_LOAD_STORAGE_PLACE_H

struct config;

/* Resolves storage_dir of a configuration that was just read, and sets storage_dir_as_written if
 * that moves it. The working directory counts if there is no regular file, or it is in /etc. */
void storage_place_resolve(struct config *c);

#endif
