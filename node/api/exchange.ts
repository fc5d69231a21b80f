import type { Request, Response } from "express";
import type { Clock } from "../base/clock.ts";
import type { ClientId } from "../base/ids.ts";
import { type FileName, parseFileName } from "../catalog/model/names.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { EventLoopThrottle } from "./admission/event-loop-throttle.ts";
import { percentDecode, type RequestTarget } from "./request-target.ts";

/** Whether the credentials of a long request are still valid (`client-access.ts`). */
export interface CredentialGuard {
  /** Whether `confirm` has nothing to wait for. */
  isFresh(): boolean;
  /** Aborts the request as soon as this node knows that its credentials are not valid any more; the result ends that. */
  watch(): () => void;
  /**
   * Await this before a body that took long has any effect.
   * @throws {DepositoError} `unauthenticated`, `no-quorum`
   */
  confirm(): Promise<void>;
}

/** Who asked, once the credentials said so. */
export type Requester = { readonly client: ClientId; readonly key?: string } | { readonly operator: true };

/** `broken-off`: there was no whole answer, and a change may have been made. */
export type AuditOutcome = "done" | "refused" | "failed" | "broken-off";

/** A file that a request is about. */
export interface AuditedFile {
  readonly name: string;
}

/** What a request reports to the audit log (`request-audit.ts`). */
export interface Audit {
  readonly onChange: ChangeListener;
  logUnchanged(name: string, outcome?: "refused" | "failed"): void;
}

/** What belongs to a reply, in Express's `locals`. */
export interface ResponseLocals {
  readonly requestId: string;
  /** The path of the matched route, so that a metric has one label per route and not one per file. */
  route: string;
  /** Set once a client is authenticated. */
  access: CredentialGuard | undefined;
  /** The value of `Vary`, as `varyBy` has gathered it. */
  vary?: string;
  /** For the audit log: set as soon as it is known, also of a request that is refused afterwards. */
  requester?: Requester;
  /** For the audit log, where the path does not end with the file's name. */
  files?: () => readonly AuditedFile[];
  /** Left out where the node keeps no audit log. */
  audit?: Audit;
}

export type ApiResponse = Response<unknown, ResponseLocals>;

/** One request and its reply, as a route handles them. */
export interface Exchange {
  readonly request: Request;
  readonly response: ApiResponse;
  readonly target: RequestTarget;
  readonly clock: Clock;
  /** For long work, which must leave time to other requests. */
  readonly throttle: EventLoopThrottle;
}

/**
 * The file name that ends the path after `prefix`, decoded from the raw path: the router must not touch `/`, `%2F` or `..`.
 * @throws {DepositoError} `invalid-name`
 */
export function fileNameOf(exchange: Exchange, prefix: string): FileName {
  return parseFileName(percentDecode(exchange.target.path.slice(prefix.length), "invalid-name"));
}

/** The path under which a file's bytes are served, percent-encoded. */
export function filePath(name: FileName): string {
  return `/v1/files/${encodeURIComponent(name).replaceAll("%2F", "/")}`;
}
