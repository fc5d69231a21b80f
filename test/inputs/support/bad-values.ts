// The bad values that replace a valid field. Each has a label, which identifies it in a failure, and is built only when
// it is sent.

export type Values<T> = Readonly<Record<string, () => T>>;

/** A placeholder in a valid value. Each of the "distinct" copies of the field replaces it with a different number. */
export const unique = "uniq";

/** The limits of names, labels, tags and attributes, in the API and in the log. */
const limits = [128, 200, 255, 256, 1000, 1024, 1088, 2048, 4096, 16_384, 65_536];

/** Inserted into the middle of the valid value. */
const characters = {
  NUL: "\0",
  "U+0001": "\x01",
  tab: "\t",
  LF: "\n",
  CRLF: "\r\nx-injected: 1",
  DEL: "\x7f",
  "U+0085": "\x85",
  "U+00E9": "é",
  "U+0130": "İ",
  "U+2028": "\u2028",
  "U+FFFF": "\uffff",
  "U+10FFFF": "\u{10ffff}",
  "a high surrogate": "\ud800",
  "a low surrogate": "\udc00",
  markup: `<"'&\\>`,
  "a percent sign": "%",
  "an escaped NUL": "%00",
  "escaped non-UTF-8": "%ff",
  "a parent folder": "/../",
};

const words = ["", " ", "__proto__", "constructor", "null", "true", "*", "/", ".", "..", "\x01", "\ufeff"];

const numbers = [
  "-1",
  "0",
  "1.5",
  "0.0000001",
  "256",
  "36500",
  "65536",
  "2147483648",
  "4294967296",
  "1e21",
  "NaN",
  "999999999999999",
  "9007199254740991",
  "9007199254740992",
  "9999999999999999",
  "18446744073709551616",
];

const times = [
  "0000-01-01T00:00:00Z",
  "1969-12-31T23:59:59Z",
  "1970-01-01T00:00:00Z",
  "2026-02-30T00:00:00Z",
  "2026-12-31T23:59:60Z",
  "9999-12-31T23:59:59.999Z",
  "9999-12-31T23:59:59-23:59",
  "+275760-09-13T00:00:00Z",
  "Sat, 01 Jan 0000 00:00:00 GMT",
  "Fri, 31 Dec 9999 99:99:99 -9959",
  "Sat, 13 Sep 275760 00:00:00 GMT",
  "00000101T000000Z",
  "99991231T235959Z",
];

/** Long runs of these make a careless parser or regular expression take quadratic time. */
const fillers = ["a", "9", " ", "/", "a/", "./", ",", '"', "*", "&", ";a=b", "€"];

/**
 * The sizes of long values for a field that allows `maxBytes`. A second, smaller size passes limits below that of the
 * body.
 */
function longSizes(maxBytes: number): readonly number[] {
  return maxBytes > 100_000 ? [60_000, maxBytes] : [maxBytes];
}

/** Bad replacements for a text field that allows `maxBytes`. */
export function badTexts(valid: string, maxBytes: number): Values<string> {
  const half = Math.ceil(valid.length / 2);
  const inserted = (text: string) => valid.slice(0, half) + text + valid.slice(half);
  const stretched = (filler: string, length: number) => inserted(filler.repeat(Math.max(0, length - valid.length)));
  const values: Record<string, () => string> = {
    "its first half": () => valid.slice(0, half),
    "in capitals": () => valid.toUpperCase(),
    "past the limit of the request": () => stretched("a", 2 * maxBytes),
  };
  for (const word of words) values[JSON.stringify(word)] = () => word;
  for (const [name, text] of Object.entries(characters)) values[`with ${name}`] = () => inserted(text);
  for (const limit of limits.filter((each) => each < maxBytes)) {
    values[`${limit} characters`] = () => stretched("a", limit);
    values[`${limit + 1} characters`] = () => stretched("a", limit + 1);
    if (3 * limit < maxBytes) values[`${limit} characters of 3 bytes`] = () => stretched("€", limit);
  }
  const [shortest = maxBytes] = longSizes(maxBytes);
  const run = (filler: string, size = shortest) => filler.repeat(size / Buffer.byteLength(filler));
  for (const filler of fillers) values[`${shortest} bytes of '${filler}'`] = () => inserted(run(filler));
  for (const filler of [" ", "/", "9", "a"]) {
    values[`after ${shortest} bytes of '${filler}'`] = () => `${run(filler)}!${valid}`;
    values[`before ${shortest} bytes of '${filler}'`] = () => `${valid}${run(filler)}!`;
  }
  for (const size of longSizes(maxBytes)) {
    for (const filler of ["a", '"']) values[`${size} bytes of '${filler}'`] = () => inserted(run(filler, size));
    values[`a list of ${size} bytes`] = () => distinctCopies(valid, size / (valid.length + 3)).join(",");
  }
  if (/\d{4}-\d\d-\d\d|\d{8}T|GMT/.test(valid)) for (const time of times) values[time] = () => time;
  // Replace the last number in the text, as in `bytes=0-1`, `wait=1` and `REPLICAS_1`.
  else for (const number of numbers) values[number] = () => valid.replace(/\d+(?=\D*$)|^\D*$/, number);
  return values;
}

/** Bad repetition counts for a field. Each value is the list of copies of `written` to send. */
export function badCounts(written: string, maxBytes: number): Values<readonly string[]> {
  const values: Record<string, () => readonly string[]> = {
    "left out": () => [],
    once: () => [written],
    twice: () => [written, written],
  };
  const maxCopies = (size: number) => Math.floor(size / (written.length + 6));
  const counts = [11, 101, 1000, 1001].filter((count) => count < maxCopies(maxBytes));
  const sized = [
    ...counts.map((count) => [String(count), count] as const),
    ...longSizes(maxBytes).map((size) => [`${size} bytes of`, maxCopies(size)] as const),
  ];
  for (const [name, count] of sized) {
    values[`${name} copies`] = () => Array.from({ length: count }, () => written);
    if (written.includes(unique)) values[`${name} distinct copies`] = () => distinctCopies(written, count);
  }
  return values;
}

function distinctCopies(text: string, count: number): readonly string[] {
  return Array.from({ length: count }, (_, at) => text.replaceAll(unique, at.toString(36).padStart(4, "0")));
}

/** JSON of another type or shape than `written`. */
export function badJson(written: string, maxBytes: number): Values<string> {
  const values: Record<string, () => string> = {};
  const literals = ["null", "true", "[]", "{}", '"1"', "1e999", "-0", '{"toString":1}', '[{"toString":1}]', "{"];
  for (const literal of [...literals, ...numbers]) values[`JSON ${literal}`] = () => literal;
  values["in a list"] = () => `[${written}]`;
  values["under __proto__"] = () => `{"__proto__":${written}}`;
  for (const size of longSizes(maxBytes)) {
    const nested = (open: string, close: string) => {
      const depth = size / (open.length + close.length);
      return open.repeat(depth) + written + close.repeat(depth);
    };
    values[`${size} bytes of nested lists`] = () => nested("[", "]");
    values[`${size} bytes of nested objects`] = () => nested('{"a":', "}");
    values[`${size} bytes of zeros in a list`] = () => `[${"0,".repeat(size / 2)}0]`;
    values[`${size} bytes of objects in a list`] = () => `[${"{},".repeat(size / 3)}{}]`;
    values[`${size} bytes of unknown members`] = () =>
      `{${distinctCopies(`"${unique}":0`, size / 9).join(",")}${written.startsWith('{"') ? `,${written.slice(1)}` : "}"}`;
  }
  return values;
}

/** Bad content for the element `name`. */
export function badXml(name: string, content: string, maxBytes: number): Values<string> {
  const values: Record<string, () => string> = {};
  const markup = [
    "&#0;",
    "&#xD800;",
    "&#xA;",
    "&unknown;",
    "<![CDATA[<]]>",
    "<Unknown/>",
    "<__proto__/>",
    "<a:b/>",
    "<",
  ];
  for (const text of markup) values[`with ${text}`] = () => content + text;
  values["in itself"] = () => `<${name}>${content}</${name}>`;
  for (const size of longSizes(maxBytes)) {
    const depth = size / 7;
    values[`${size} bytes of nested elements`] = () => "<a>".repeat(depth) + content + "</a>".repeat(depth);
    values[`${size} bytes of unknown elements`] = () => content + distinctCopies(`<a${unique}/>`, size / 8).join("");
    values[`${size} bytes of attributes`] = () =>
      `${content}<a${distinctCopies(` a${unique}=""`, size / 9).join("")}/>`;
    values[`${size} bytes of comments`] = () => content + "<!---->".repeat(size / 7);
    values[`${size} bytes of references`] = () => content + "&#65;".repeat(size / 5);
  }
  return values;
}
