import type { Request, Response } from "express";
import type { Clock } from "../base/clock.ts";
import type { ClientId } from "../base/ids.ts";
import { type FileName, parseFileName } from "../catalog/names.ts";
import type { ChangeListener } from "../depot/applied-changes.ts";
import type { DoorPace } from "./door-pace.ts";
import { percentDecode, type RequestTarget } from "./target.ts";

/** Whether the credentials of a long request are still valid (`client-access.ts`). */
export interface Access {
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
export type Asker = { readonly client: ClientId; readonly key?: string } | { readonly operator: true };

/** `broken-off`: there was no whole answer, and a change may have been made. */
export type Outcome = "done" | "refused" | "failed" | "broken-off";

/** A file that a request is about. */
export interface ConcernedFile {
  readonly name: string;
}

/** What a request reports to the audit log (`audited.ts`). */
export interface Audit {
  readonly onChange: ChangeListener;
  notChanged(name: string, outcome?: "refused" | "failed"): void;
}

/** What belongs to a reply, in Express's `locals`. */
export interface ReplyLocals {
  readonly requestId: string;
  /** The path of the matched route, so that a metric has one label per route and not one per file. */
  route: string;
  /** Set once a client is authenticated. */
  access: Access | undefined;
  /** The value of `Vary`, as `varyBy` has gathered it. */
  vary?: string;
  /** For the audit log: set as soon as it is known, also of a request that is refused afterwards. */
  asker?: Asker;
  /** For the audit log, where the path does not end with the file's name. */
  files?: () => readonly ConcernedFile[];
  /** Left out where the node keeps no audit log. */
  audit?: Audit;
}

export type Reply = Response<unknown, ReplyLocals>;

/** One request and its reply, as a route handles them. */
export interface Exchange {
  readonly request: Request;
  readonly response: Reply;
  readonly target: RequestTarget;
  readonly clock: Clock;
  /** For long work, which must leave time to other requests. */
  readonly pace: DoorPace;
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
