/** Reads the JSON body of an HTTP API request, with size and time limits, and validates it against a zod schema. */

import type { z } from "zod";
import { DepositoError } from "../../base/errors.ts";
import { countFields } from "../../base/json.ts";
import type { Exchange } from "../exchange.ts";
import { declaredDigests } from "../headers/repr-digest.ts";
import { documentBody } from "../transfer/file-body.ts";
import { hasBody } from "../transfer/unused-body.ts";
import { describeIssues, plainMessages } from "./validation.ts";

const defaultMaxBytes = 64 * 1024;
/** The fullest batch of changes has 11,001. Its 2 MiB could hold 200,000, and validating those would stall the node. */
const maxFields = 20_000;
const utf8 = new TextDecoder("utf-8", { fatal: true });

/** The problems that any route with a JSON body can return. */
export const bodyProblems = ["invalid-body", "unsupported-media-type", "upload-timeout"] as const;

/** How a route reads its JSON body. */
export interface JsonBodyOptions {
  /** The deadline for the whole body, so that a slow client cannot hold its slot forever. */
  readonly uploadIdleMs: number;
  /** Whether a missing body counts as `{}`. */
  readonly isOptional?: boolean;
  /** 64 KiB by default. */
  readonly maxBytes?: number;
}

/**
 * Reads and validates a JSON body.
 * @throws {DepositoError} `unsupported-media-type`; `invalid-body`: too large, not JSON, or with an invalid field,
 * which the detail names; `upload-timeout`, `upload-aborted`.
 */
export async function readJson<T>(exchange: Exchange, schema: z.ZodType<T>, options: JsonBodyOptions): Promise<T> {
  const { request } = exchange;
  if (!hasBody(request) && options.isOptional === true) return validate(schema, {});
  if (!hasBody(request)) throw new DepositoError("invalid-body", "a JSON object is expected, but there is no body");
  if (!request.is(["application/json", "application/merge-patch+json"])) {
    throw new DepositoError("unsupported-media-type", "the body must be sent as Content-Type: application/json");
  }
  return validate(schema, parse(await readDocument(exchange, "JSON", options)));
}

/** Refuses a `Content-Encoding`, because bodies are never decoded. @throws {DepositoError} `unsupported-media-type` */
export function refuseContentCoding({ request }: Exchange): void {
  const coding = request.headers["content-encoding"];
  if (coding === undefined || coding.toLowerCase() === "identity") return;
  throw new DepositoError("unsupported-media-type", "Content-Encoding is not supported: send the bytes as they are");
}

/** Reads a whole body within its limits. @throws {DepositoError} as `readJson` */
export async function readDocument(
  exchange: Exchange,
  format: "JSON" | "XML",
  { uploadIdleMs: idleMs, maxBytes = defaultMaxBytes }: JsonBodyOptions,
): Promise<Buffer> {
  refuseContentCoding(exchange);
  const timeout = Promise.withResolvers<never>();
  const cancel = exchange.clock.after(idleMs, () =>
    timeout.reject(new DepositoError("upload-timeout", `the ${format} body did not arrive within ${idleMs} ms`)),
  );
  try {
    return await Promise.race([readAll(exchange, format, idleMs, maxBytes), timeout.promise]);
  } finally {
    cancel();
  }
}

async function readAll(exchange: Exchange, format: string, idleMs: number, maxBytes: number): Promise<Buffer> {
  const tooLarge = (): DepositoError =>
    new DepositoError("invalid-body", `the ${format} body must not exceed ${maxBytes} bytes`);
  const { headers } = exchange.request;
  if (Number(headers["content-length"] ?? 0) > maxBytes) throw tooLarge();
  const body = documentBody(exchange, idleMs, { maxBytes, tooLarge }, declaredDigests(headers));
  return Buffer.concat(await Array.fromAsync(body));
}

function parse(bytes: Buffer): unknown {
  if (countFields(bytes) > maxFields)
    throw new DepositoError("invalid-body", `the JSON body must not exceed ${maxFields} fields`);
  try {
    return JSON.parse(utf8.decode(bytes));
  } catch (cause) {
    throw new DepositoError("invalid-body", "the body is not valid UTF-8 JSON", { cause });
  }
}

function validate<T>(schema: z.ZodType<T>, value: unknown): T {
  const result = schema.safeParse(value, plainMessages);
  if (result.success) return result.data;
  throw new DepositoError("invalid-body", describeIssues(result.error, "the body"), { cause: result.error });
}
