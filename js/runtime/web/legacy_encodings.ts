// The legacy encodings of the Encoding standard (section 4.2): all but UTF-8. ICU decodes them: src/script/host/host_charset.c.

const iso = (part: number, more = ""): string => `iso-8859-${part} iso8859-${part} iso8859${part} ${more}`;
const windows = (page: number, more = ""): string => `windows-${page} cp${page} x-cp${page} ${more}`;

// The name of each, and then its other labels.
const LABELS = [
    "ibm866 866 cp866 csibm866",
    iso(2, "csisolatin2 iso-ir-101 iso_8859-2 iso_8859-2:1987 l2 latin2"),
    iso(3, "csisolatin3 iso-ir-109 iso_8859-3 iso_8859-3:1988 l3 latin3"),
    iso(4, "csisolatin4 iso-ir-110 iso_8859-4 iso_8859-4:1988 l4 latin4"),
    iso(5, "csisolatincyrillic cyrillic iso-ir-144 iso_8859-5 iso_8859-5:1988"),
    iso(6, "arabic asmo-708 csiso88596e csiso88596i csisolatinarabic ecma-114 iso-8859-6-e iso-8859-6-i iso-ir-127 iso_8859-6 iso_8859-6:1987"),
    iso(7, "csisolatingreek ecma-118 elot_928 greek greek8 iso-ir-126 iso_8859-7 iso_8859-7:1987 sun_eu_greek"),
    iso(8, "csiso88598e csisolatinhebrew hebrew iso-8859-8-e iso-ir-138 iso_8859-8 iso_8859-8:1988 visual"),
    "iso-8859-8-i csiso88598i logical",
    iso(10, "csisolatin6 iso-ir-157 l6 latin6"),
    iso(13),
    iso(14),
    iso(15, "csisolatin9 iso_8859-15 l9"),
    "koi8-r cskoi8r koi koi8 koi8_r",
    "koi8-u koi8-ru",
    "macintosh csmacintosh mac x-mac-roman",
    `windows-874 dos-874 tis-620 ${iso(11)}`,
    ...[1250, 1251, 1253, 1255, 1256, 1257, 1258].map((page) => windows(page)),
    windows(1254, iso(9, "csisolatin5 iso-ir-148 iso_8859-9 iso_8859-9:1989 l5 latin5")),
    windows(1252, iso(1, "ansi_x3.4-1968 ascii cp819 csisolatin1 ibm819 iso-ir-100 iso_8859-1 iso_8859-1:1987 l1 latin1 us-ascii")),
    "x-mac-cyrillic x-mac-ukrainian",
    "gbk chinese csgb2312 csiso58gb231280 gb2312 gb_2312 gb_2312-80 iso-ir-58 x-gbk",
    "gb18030",
    "big5 big5-hkscs cn-big5 csbig5 x-x-big5",
    "euc-jp cseucpkdfmtjapanese x-euc-jp",
    "iso-2022-jp csiso2022jp",
    "shift_jis csshiftjis ms932 ms_kanji shift-jis sjis windows-31j x-sjis",
    "euc-kr cseuckr csksc56011987 iso-ir-149 korean ks_c_5601-1987 ks_c_5601-1989 ksc5601 ksc_5601 windows-949",
    "utf-16be unicodefffe",
    "utf-16le csunicode iso-10646-ucs-2 ucs-2 unicode unicodefeff utf-16",
].map((labels) => labels.trim().split(" "));

// The standard's encodings of these names are supersets of ICU's.
const CONVERTERS: Record<string, string | undefined> = { gbk: "gb18030", big5: "big5-hkscs", "euc-kr": "windows-949" };

export function findLegacyEncoding(label: string): { name: string; converter: string } | undefined {
    const name = LABELS.find((labels) => labels.includes(label))?.[0];
    return name === undefined ? undefined : { name, converter: CONVERTERS[name] ?? name };
}
