/** What an admin call receives and returns, and how it declares and checks its fields. */

import { z } from "zod";
import { missingMessage, settingsErrorMap } from "../../../base/settings-errors.ts";
import { maxNameBytes } from "../../../catalog/model/names.ts";
import { invalidArgument } from "../../../s3-format/admin/errors.ts";
import { parseStrictJson } from "../../../s3-format/strict-json.ts";
import type { Grant } from "../../../service/request/grant.ts";
import type { RequestContext } from "../../../service/types.ts";
import type { EventStream, StreamOptions } from "../../transfer/event-streams.ts";
import type { S3Options } from "../exchange.ts";

/** A request that was signed with a full-access key, or by a user if the call is for users. */
export interface AdminRequest {
  readonly options: S3Options;
  readonly grant: Grant;
  /** MinIO's programs cannot be asked for consent. */
  readonly context: Pick<RequestContext, "isAborted" | "onAbort"> & { readonly consent: "all" };
  /** Decrypted if the call says so. Empty if it has no body. */
  readonly body: string;
  readonly serveStream: (options: StreamOptions, subscribe: (stream: EventStream) => () => void) => void;
}

export interface CallForm {
  /** A call without this field refuses a body. */
  readonly body?: "plain" | "encrypted";
  readonly encryptsResponse?: true;
  /** A user may make the call too. The service then confines it to the user's own keys. */
  readonly isForUsers?: true;
  /** The call responds with `serveStream`. */
  readonly isStream?: true;
  /** Unknown query fields are not refused. */
  readonly ignoresOtherFields?: true;
  /** Defaults to 200. */
  readonly status?: 204;
}

/** Resolves to the JSON of the response, if it has one. It may have long lists (`long-json.ts`). */
type Run = (request: AdminRequest) => Promise<unknown>;

export interface AdminCall extends CallForm {
  /** The query fields that may be repeated. */
  readonly listNames: readonly string[];
  /** Checks the query, which is cheap, and so comes before the body is read. @throws {AdminError} */
  readonly withQuery: (query: ReadonlyMap<string, string>) => Run;
}

/** Calls keyed by `<method> <name>`. */
export type AdminCalls = Readonly<Record<string, AdminCall>>;

/** Defines a call that by default refuses every query field that is not in `query`. */
export function adminCall<Shape extends z.ZodRawShape>(
  { query, ...form }: CallForm & { readonly query: Shape },
  run: (request: AdminRequest, query: z.output<z.ZodObject<Shape>>) => Promise<unknown>,
): AdminCall {
  const schema = z.strictObject(query);
  return {
    ...form,
    listNames: Object.keys(query).filter((name) => query[name] === namesField),
    withQuery: (given) => {
      // zod skips this name.
      if (given.has("__proto__")) throw invalidArgument('the query must not contain "__proto__"');
      const entries = [...given].filter(([name]) => !form.ignoresOtherFields || Object.hasOwn(query, name));
      const fields = parseFields(schema, Object.fromEntries(entries), "the query");
      return (request) => run(request, fields);
    },
  };
}

/** @throws {AdminError} */
export function parseBody<Value>({ body }: AdminRequest, schema: z.ZodType<Value>): Value {
  const json = parseStrictJson(body, (reason) => invalidArgument(`the body is not valid: ${reason}`));
  return parseFields(schema, json, "the body");
}

function parseFields<Value>(schema: z.ZodType<Value>, input: unknown, where: string): Value {
  const { data, error } = schema.safeParse(input, { error: settingsErrorMap });
  if (error === undefined) return data;
  const { path = [], message = "" } = error.issues[0] ?? {};
  const subject = path.length === 0 ? where : `${path.join(".")} in ${where}`;
  throw invalidArgument(`${subject} ${message === missingMessage ? "is missing" : message}`);
}

/** The name of a user, a group, a policy or a service account. The service knows the rules for each. */
export const nameField = z.string().min(1).max(maxNameBytes);

/** A query field that is repeated for each name. */
export const namesField = z
  .string()
  .optional()
  .transform((list) => [...new Set(list?.split(","))].sort())
  .pipe(z.array(nameField).max(100));

export const statusField = z.enum(["enabled", "disabled"]);

/** Clients send a text that is not set as "", as null, or not at all. */
export const optionalText = z
  .string()
  .nullish()
  .transform((text) => text || undefined);
