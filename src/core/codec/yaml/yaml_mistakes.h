/* YAML mistakes: the starts of the messages to which a reader can add an example of its format. */
#ifndef CORE_CODEC_YAML_YAML_MISTAKES_H
#define CORE_CODEC_YAML_YAML_MISTAKES_H

#define YAML_MISTAKES_BELOW_VALUE "a key cannot have both a value and keys below it"
#define YAML_MISTAKES_STAR        "text that begins with * needs quotes"

#endif
