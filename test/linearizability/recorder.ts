/** Performs operations through the API and records the history for the linearizability checker. */

import { createHash } from "node:crypto";
import type { ApiClient, Reply } from "../support/api-client.ts";
import { sha256Of } from "../support/sha256.ts";
import type { Invocation } from "./checker.ts";
import type { FileOperation, FileResult } from "./file-model.ts";

export class Recorder {
  readonly #client: ApiClient;
  readonly #timeoutMs: number;
  readonly #history: Invocation[] = [];
  readonly #unexpectedResponses: string[] = [];
  #withoutEffect = 0;

  /** An operation that takes longer than `limitMs` is recorded with an unknown outcome. */
  constructor(client: ApiClient, limitMs: number) {
    this.#client = client;
    this.#timeoutMs = limitMs;
  }

  get history(): readonly Invocation[] {
    return this.#history;
  }
  /** Descriptions of responses that the API contract does not allow. */
  get unexpectedResponses(): readonly string[] {
    return this.#unexpectedResponses;
  }
  /** How many operations were refused or never sent. They certainly had no effect, so they are not in the history. */
  get withoutEffect(): number {
    return this.#withoutEffect;
  }

  /** Performs one operation and adds it to the history, unless it certainly had no effect. */
  async perform(
    process: string,
    node: string,
    name: string,
    operation: FileOperation,
    limitMs: number = this.#timeoutMs,
  ): Promise<Observation> {
    const calledAt = performance.now();
    const observed = await this.#execute(node, name, operation, limitMs);
    if (observed.type === "without-effect") {
      this.#withoutEffect++;
      return observed;
    }
    const outcome =
      observed.type === "unknown" ? undefined : { returnedAt: performance.now(), result: observed.result };
    this.#history.push({ process, name, operation, calledAt, outcome });
    return observed;
  }

  async #execute(node: string, name: string, operation: FileOperation, limitMs: number): Promise<Observation> {
    let reply: Reply;
    try {
      reply = await this.#send(node, name, operation, limitMs);
    } catch (error) {
      return { type: wasNotSent(error) ? "without-effect" : "unknown" };
    }
    const interpretation = interpret(reply, operation);
    if (interpretation.type === "surprise") {
      const text = reply.bytes.toString("utf8", 0, 300);
      this.#unexpectedResponses.push(`${operation.type} of ${name} through ${node}: ${reply.status} ${text}`);
      return { type: "unknown" };
    }
    return interpretation;
  }

  #send(node: string, name: string, operation: FileOperation, timeoutMs: number): Promise<Reply> {
    const limit = { timeoutMs };
    switch (operation.type) {
      case "deposit":
        return this.#client.deposit(node, name, bytesOf(operation.value), limit);
      case "create":
        return this.#client.deposit(node, name, bytesOf(operation.value), { ...limit, ifNoneMatch: "*" });
      case "compare-and-set":
        return this.#client.deposit(node, name, bytesOf(operation.value), {
          ...limit,
          ifMatch: `"${sha256Of(bytesOf(operation.expected))}"`,
        });
      case "delete":
        return this.#client.remove(node, name, limit);
      case "retrieve":
        return this.#client.retrieve(node, name, limit);
    }
  }
}

/** What a client learned about one operation. */
export type Observation =
  | { readonly type: "result"; readonly result: FileResult }
  | { readonly type: "unknown" }
  /** The operation certainly did not take effect. */
  | { readonly type: "without-effect" };

/** Interprets a response. A surprise is a response that the API contract does not allow here. */
function interpret(reply: Reply, operation: FileOperation): Observation | { readonly type: "surprise" } {
  const { status } = reply;
  if (status === 503 || status === 408 || (status === 410 && operation.type === "retrieve")) return { type: "unknown" };
  if (status === 429 || status === 507) return { type: "without-effect" };
  switch (operation.type) {
    case "deposit":
    case "create":
    case "compare-and-set": {
      if (status === 412 && operation.type !== "deposit") return result({ type: "precondition-failed" });
      if (status !== 200 && status !== 201) return { type: "surprise" };
      const how = reply.record.outcome;
      if (how === undefined || how === "replicas-changed") return { type: "surprise" };
      return result({ type: "deposited", how });
    }
    case "delete":
      if (status === 204) return result({ type: "deleted" });
      return status === 404 ? result({ type: "missing" }) : { type: "surprise" };
    case "retrieve": {
      if (status === 404) return result({ type: "missing" });
      const value = status === 200 ? valueOf(reply.bytes) : undefined;
      return value === undefined ? { type: "surprise" } : result({ type: "found", value });
    }
  }
}

function result(value: FileResult): Observation {
  return { type: "result", result: value };
}

/** Whether the connection was refused or never established, so that the node never received the request. */
export function wasNotSent(error: unknown): boolean {
  const code = (error as NodeJS.ErrnoException).code;
  return code === "ECONNREFUSED" || code === "UND_ERR_CONNECT_TIMEOUT";
}

/** The bytes for a value. Most are small and some exceed one block, so that both storage paths are exercised. */
export function bytesOf(value: string): Buffer {
  const digest = createHash("sha256").update(value).digest();
  const isLarge = (digest[0] ?? 0) < 26;
  return Buffer.from(`${value}\n`.repeat(isLarge ? 20_000 : 1 + (digest[1] ?? 0)));
}

/** The value that these bytes encode, or undefined if they encode none. */
function valueOf(bytes: Buffer): string | undefined {
  const value = bytes.toString("utf8", 0, bytes.indexOf("\n"));
  return bytes.equals(bytesOf(value)) ? value : undefined;
}
