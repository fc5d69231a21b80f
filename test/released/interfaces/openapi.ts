/** Finds what one OpenAPI document promises and another does not. */

const upperLimits = ["maximum", "exclusiveMaximum", "maxLength", "maxItems", "maxProperties"] as const;
const lowerLimits = ["minimum", "exclusiveMinimum", "minLength", "minItems", "minProperties"] as const;
type Limit = (typeof upperLimits | typeof lowerLimits)[number];
type Named<T> = Readonly<Record<string, T>>;

export interface Schema extends Partial<Record<Limit, number>> {
  readonly $ref?: string;
  readonly type?: string | readonly string[];
  readonly enum?: readonly unknown[];
  readonly const?: unknown;
  readonly default?: unknown;
  readonly pattern?: string;
  readonly format?: string;
  readonly properties?: Named<Schema>;
  readonly required?: readonly string[];
  readonly additionalProperties?: Schema | boolean;
  readonly items?: Schema;
  readonly anyOf?: readonly Schema[];
  readonly oneOf?: readonly Schema[];
  readonly allOf?: readonly Schema[];
}

interface Message {
  readonly required?: boolean;
  readonly headers?: Named<unknown>;
  readonly content?: Named<{ readonly schema?: Schema }>;
}

interface Parameter {
  readonly name: string;
  readonly in: string;
  readonly required?: boolean;
  readonly schema: Schema;
}

export interface Operation {
  readonly operationId?: string;
  readonly parameters?: readonly Parameter[];
  readonly requestBody?: Message;
  readonly responses?: Named<Message>;
}

export interface ApiDocument {
  readonly paths: Named<Named<Operation>>;
  readonly components?: { readonly schemas: Named<Schema> };
}

/** What a program sends may only widen. What it receives may gain fields and named values, and lose nothing. */
type Direction = "sent" | "received";

export function* apiBreaks(old: ApiDocument, now: ApiDocument): Generator<string> {
  const paths = resolvedPaths(now);
  for (const [path, operations] of Object.entries(resolvedPaths(old)))
    for (const [method, operation] of Object.entries(operations)) {
      const route = `${method.toUpperCase()} ${path}`;
      const kept = paths[path]?.[method];
      if (kept === undefined) yield `${route} is gone`;
      else yield* operationBreaks(operation, kept, route);
    }
}

function resolvedPaths({ paths, components }: ApiDocument): ApiDocument["paths"] {
  const resolve = (_: string, value: Schema | null) =>
    value?.$ref === undefined ? value : components?.schemas[value.$ref.replace("#/components/schemas/", "")];
  return JSON.parse(JSON.stringify(paths, resolve)) as ApiDocument["paths"];
}

function* operationBreaks(old: Operation, now: Operation, route: string): Generator<string> {
  // Generated clients name their methods after it.
  if (old.operationId !== now.operationId) yield `${route} is no longer named ${old.operationId}`;
  for (const place of ["path", "query", "header"])
    yield* schemaBreaks(parametersIn(old, place), parametersIn(now, place), "sent", `${route} ${place}`);
  if (now.requestBody?.required && !old.requestBody?.required) yield `${route} body is now required`;
  yield* messageBreaks(old.requestBody ?? {}, now.requestBody ?? {}, "sent", `${route} body`);
  for (const [status, response] of Object.entries(old.responses ?? {})) {
    const kept = now.responses?.[status];
    if (kept !== undefined) yield* messageBreaks(response, kept, "received", `${route} ${status}`);
    else if (Number(status) < 400) yield `${route} ${status} is gone`;
  }
}

function parametersIn({ parameters = [] }: Operation, place: string): Schema {
  const here = parameters.filter((parameter) => parameter.in === place);
  return {
    properties: Object.fromEntries(here.map(({ name, schema }) => [name, schema])),
    required: here.filter(({ required }) => required).map(({ name }) => name),
  };
}

function* messageBreaks(old: Message, now: Message, direction: Direction, path: string): Generator<string> {
  for (const name of Object.keys(old.headers ?? {}))
    if (now.headers?.[name] === undefined) yield `${path} header ${name} is gone`;
  for (const [type, { schema = {} }] of Object.entries(old.content ?? {})) {
    const kept = now.content?.[type];
    if (kept === undefined) yield `${path} as ${type} is gone`;
    else yield* schemaBreaks(schema, kept.schema ?? {}, direction, path);
  }
}

/** Compares each old alternative with the new one that is closest to it. */
function* schemaBreaks(old: Schema, now: Schema, direction: Direction, path: string): Generator<string> {
  const [before, after] = [alternativesOf(old), alternativesOf(now)];
  for (const one of before) {
    const [closest] = after
      .filter((other) => coversType(other, one))
      .map((other) => [...memberBreaks(one, other, direction, path), ...valueBreaks(one, other, direction, path)])
      .sort((a, b) => a.length - b.length);
    if (closest !== undefined) yield* closest;
    else if (direction === "sent") yield `${path} no longer takes ${String(one.type ?? "any type")}`;
  }
  if (direction === "sent") return;
  for (const other of after)
    if (!before.some((one) => coversType(one, other))) yield `${path} may now be ${String(other.type ?? "any type")}`;
}

function coversType({ type }: Schema, other: Schema): boolean {
  return type === undefined || type === other.type || (type === "number" && other.type === "integer");
}

/** Schemas of one type each, without `anyOf`, `oneOf`, `allOf` and `const`. */
function alternativesOf({ anyOf, oneOf, allOf = [], ...own }: Schema): readonly Schema[] {
  const plain = own.const === undefined ? own : { ...own, enum: [own.const] };
  const typed = typeof own.type === "object" ? own.type.map((type) => ({ ...plain, type })) : [plain];
  const parts = [(anyOf ?? oneOf)?.flatMap(alternativesOf) ?? [{}], ...allOf.map(alternativesOf)];
  return parts.reduce((all, part) => all.flatMap((a) => part.map((b) => merged(a, b))), typed);
}

function merged(a: Schema, b: Schema): Schema {
  const required = [...(a.required ?? []), ...(b.required ?? [])];
  return { ...a, ...b, required, properties: { ...a.properties, ...b.properties } };
}

function* memberBreaks(old: Schema, now: Schema, direction: Direction, path: string): Generator<string> {
  for (const [name, field] of Object.entries(old.properties ?? {})) {
    const kept = now.properties?.[name];
    if (kept === undefined) yield `${path}.${name} is gone`;
    else yield* schemaBreaks(field, kept, direction, `${path}.${name}`);
  }
  for (const name of Object.keys(now.properties ?? {})) {
    const [wasRequired, isRequired] = [old, now].map(({ required }) => required?.includes(name));
    if (direction === "sent" && isRequired && !wasRequired) yield `${path}.${name} is now required`;
    if (direction === "received" && wasRequired && !isRequired) yield `${path}.${name} may now be missing`;
  }
  if (old.items || now.items) yield* schemaBreaks(old.items ?? {}, now.items ?? {}, direction, `${path}[]`);
  if (typeof old.additionalProperties === "object" && typeof now.additionalProperties === "object")
    yield* schemaBreaks(old.additionalProperties, now.additionalProperties, direction, `${path}.*`);
}

function* valueBreaks(old: Schema, now: Schema, direction: Direction, path: string): Generator<string> {
  for (const value of old.enum ?? [])
    if (now.enum?.includes(value) === false) yield `${path} has lost the value ${JSON.stringify(value)}`;
  if (direction === "received") return;
  if (now.enum && !old.enum) yield `${path} takes only ${JSON.stringify(now.enum)}`;
  if (now.additionalProperties === false && old.additionalProperties !== false) yield `${path} refuses unknown fields`;
  const changed = (key: keyof Schema) =>
    `${path} has ${key} ${JSON.stringify(now[key])}, was ${JSON.stringify(old[key])}`;
  for (const key of upperLimits) if ((now[key] ?? Infinity) < (old[key] ?? Infinity)) yield changed(key);
  for (const key of lowerLimits) if ((now[key] ?? -Infinity) > (old[key] ?? -Infinity)) yield changed(key);
  for (const key of ["pattern", "format"] as const) if (now[key] && now[key] !== old[key]) yield changed(key);
  if ("default" in old && JSON.stringify(old.default) !== JSON.stringify(now.default)) yield changed("default");
}
