/** Compares the answers of a release and of the candidate to the same request. The candidate may add fields. */

export interface Answer {
  readonly status: number;
  /** With names in lower case. */
  readonly headers: Readonly<Record<string, string | readonly string[] | undefined>>;
  readonly text: string;
}

/** A path such as `records[].name`, `Tagging.TagSet.Tag.Key` or `header etag`, and one of its values. */
type Field = readonly [path: string, value: string];

/** `x-accel-buffering` comes only with a response that has taken seconds. */
const transportHeaders = /^(?:date|x-accel-buffering|connection|keep-alive|transfer-encoding|content-length)$/;
/** Ids, secrets, positions in the log, last uses and prose differ by server, so only their presence counts. */
const opaqueFields =
  /(?:[. -](?:id|id-2|requestid|lastUsedAt|madeBy|cursor|version|revision|token|secret|next|url|location|instance|detail|message)|[a-z](?:Id|IdMarker|Token|AccessKey)|\.(?:ID|Account|Arn|DisplayName|Location|Message))$/;
/** The last form is the `asOf` of a cleanup: a position in the log, and a time in milliseconds. */
const times = /\d{4}-\d\d-\d\dT[\d:.]+Z|\w{3}, \d\d \w{3} \d{4} [\d:]+ GMT|^"\d+-\d{13}"$/g;

/** A redirect and `304 Not Modified` are successes too. */
export const succeeded = ({ status }: Pick<Answer, "status">): boolean => status < 400;

/**
 * Returns what a program written against the release would miss: `200 became 403 AccessDenied`, `lost PATH` or
 * `changed PATH`. Of the refusals, only a 404 must stay, because programs take it for "absent".
 * @param opaque further paths whose values may differ
 */
export function compareAnswers(released: Answer, candidate: Answer, opaque?: RegExp): readonly string[] {
  if (!succeeded(released) && released.status !== 404) return [];
  const [was, is] = [outcomeOf(released), outcomeOf(candidate)];
  if (was !== is) return [`${was} became ${is}`];
  if (!succeeded(released)) return [];
  const [before, after] = [valuesByPath(released), valuesByPath(candidate)];
  const lost = [...before.keys()].filter((path) => !after.has(path));
  const changed = [...before.keys()].filter(
    (path) =>
      after.has(path) && after.get(path) !== before.get(path) && !opaqueFields.test(`.${path}`) && !opaque?.test(path),
  );
  // A missing element is one difference, however many fields it has.
  const isOutermost = (path: string) =>
    ![...lost, ...changed].some((outer) => path.startsWith(`${outer}.`) || path.startsWith(`${outer}[]`));
  return [
    ...lost.filter(isOutermost).map((path) => `lost ${path}`),
    ...changed.filter(isOutermost).map((path) => `changed ${path}`),
  ];
}

/** The status, and the code of a refusal. */
export function outcomeOf(answer: Answer): string {
  const code = succeeded(answer) ? undefined : /(?:<Code>|"Code":"|"type":"[^"]*?)([\w-]+)["<]/.exec(answer.text)?.[1];
  return code === undefined ? String(answer.status) : `${answer.status} ${code}`;
}

/** The values of each field, in their order, and without times. */
export function valuesByPath(answer: Answer): ReadonlyMap<string, string> {
  const headers = Object.entries(answer.headers)
    .filter(([name]) => !transportHeaders.test(name))
    .flatMap(([name, value]) => headerFields(name, String(value)));
  const groups = Map.groupBy([...headers, ...bodyFields(answer)], ([path]) => path);
  return new Map(
    [...groups].map(([path, all]) => [path, all.map(([, value]) => value.replaceAll(times, "TIME")).join()]),
  );
}

/** `Vary` is a set. A further name only makes caches more careful, as when a list can now be compressed. */
function headerFields(name: string, value: string): readonly Field[] {
  if (name !== "vary") return [[`header ${name}`, value]];
  return value.split(/, */).map((each): Field => [`header vary ${each.toLowerCase()}`, ""]);
}

function bodyFields({ headers, text }: Answer): readonly Field[] {
  const type = String(headers["content-type"]);
  if (text === "") return [];
  if (text.startsWith("<?xml")) return xmlFields(text);
  if (type.includes("json")) return documentsIn(text).flatMap((document) => jsonFields(document, ""));
  // Archives hold times, and encrypted answers a salt.
  return [["body", text.includes("\0") || text.includes("\uFFFD") ? "binary" : text]];
}

/** One document, or one on each line. A stored file may only claim to be JSON. */
function documentsIn(text: string): readonly unknown[] {
  try {
    return [JSON.parse(text)];
  } catch {
    return text.includes("\n") ? text.trim().split("\n").flatMap(documentsIn) : [text];
  }
}

function jsonFields(value: unknown, path: string): readonly Field[] {
  if (typeof value !== "object" || value === null) return [[path || "body", JSON.stringify(value)]];
  const inner = Array.isArray(value)
    ? value.flatMap((item) => jsonFields(item, `${path}[]`))
    : Object.entries(value).flatMap(([key, item]) => jsonFields(item, path === "" ? key : `${path}.${key}`));
  return [[path || "body", Array.isArray(value) ? `[${value.length}]` : "{}"], ...inner];
}

function xmlFields(text: string): readonly Field[] {
  const open: string[] = [];
  const fields: Field[] = [];
  for (const [, closes, name = "", isEmpty, content = ""] of text.matchAll(/<(\/?)([\w:]+)[^>]*?(\/?)>([^<]*)/g)) {
    if (!closes) {
      open.push(name);
      fields.push([open.join("."), content.trim()]);
    }
    if (closes || isEmpty) open.pop();
  }
  return fields;
}
