/**
 * Defines `Exchange`, the request and response pair that every HTTP API route and S3 operation receives, and the
 * per-request state attached to it. Also converts between file names and URL paths.
 */

import type { Request, Response } from "express";
import type { Clock } from "../base/clock.ts";
import type { FairSharePool, Owner } from "../base/flow/fair-share-pool.ts";
import type { ClientId } from "../base/ids.ts";
import { type FileName, parseFileName } from "../catalog/model/names.ts";
import type { ChangeListener } from "../service/request/audit-changes.ts";
import type { Grant } from "../service/request/grant.ts";
import type { EventLoopThrottle } from "./admission/event-loop-throttle.ts";
import { percentDecode, type RequestTarget } from "./request-target.ts";

/** Checks that the credentials of a long-running request are still valid (see `admission/client-access.ts`). */
export interface CredentialGuard {
  /** Whether the credentials were verified so recently that `confirm` resolves at once. */
  isFresh(): boolean;
  /**
   * Aborts the request as soon as this node learns that the credentials are invalid. Returns a function that stops
   * watching.
   */
  watch(): () => void;
  /**
   * Verifies the credentials again if necessary. Await it before a slowly uploaded body takes effect.
   * @throws {DepositoError} `unauthenticated`, `no-quorum`
   */
  confirm(): Promise<void>;
}

/** The authenticated sender of a request. */
export type Requester =
  | {
      readonly client: ClientId;
      /** The public id of the key. For a temporary key, this is the key that it was issued for. */
      readonly key?: string | undefined;
      /** The display name, if `key` is the id of a person from the identity provider. */
      readonly person?: string;
      readonly temporaryKey?: string | undefined;
      /** Set if the request has obtained a new temporary key from STS: that key's id. */
      readonly issuedKey?: string;
      /** The session name that the sender chose for `issuedKey`. */
      readonly sessionName?: string | undefined;
    }
  | { readonly operator: true; readonly key?: string };

export function requesterOf({
  clientId,
  key,
  publicId,
  temporaryKey,
}: Grant): Extract<Requester, { client: ClientId }> {
  return {
    client: clientId,
    ...(key && { key: publicId }),
    ...(key?.person && { person: key.person.displayName }),
    ...(temporaryKey && { temporaryKey: temporaryKey.accessKeyId }),
  };
}

/** `broken-off`: no complete response was sent, and a change may or may not have been made. */
export type AuditOutcome = "done" | "refused" | "failed" | "broken-off";

/** A file that a request targets. */
export interface AuditedFile {
  readonly name: string;
}

/** How a request reports to the audit log (see `observability/request-audit.ts`). */
export interface Audit {
  readonly onChange: ChangeListener;
  logUnchanged(name: string, errorCode: string, outcome?: "refused" | "failed"): void;
}

/** Why a request failed, as its sender is told. `observability/failure-reason.ts` decides what others may read. */
export interface Failure {
  /** The error code in the request's protocol. */
  readonly code: string;
  readonly message: string;
  readonly error?: unknown;
  /** If only some files of a bulk request failed, the first of them. */
  readonly name?: string;
}

/** The capacity that a request holds in a `RequestQueue`: `size` of the queue's `pool`, counted against `owner`. */
interface HeldSlot {
  readonly queue: {
    tryAcquire(owner: Owner, response: ApiResponse, size: number): boolean;
    acquire(owner: Owner, response: ApiResponse, size: number): Promise<void>;
  };
  readonly pool: FairSharePool;
  readonly owner: Owner;
  readonly size: number;
}

/** Per-request state, kept in Express's `response.locals`. */
export interface ResponseLocals {
  readonly requestId: string;
  /** The path of the matched route, so that a metric has one label per route and not one per file. */
  route: string;
  /** Set once a client is authenticated. */
  access: CredentialGuard | undefined;
  /** When the request's session or temporary key expires. */
  expiresAtMs?: number;
  /** Set if the request comes from a link to a folder. See `guest-answers.ts`. */
  isGuest?: true;
  /** Set if the request comes from a link to a file. See `link-caching.ts`. */
  isShareLink?: true;
  /** The slots that the request holds in the queues of `admission/request-queue.ts`. */
  slots?: HeldSlot[];
  /** Whether the request is waiting in a queue for a slot. */
  isWaiting?: boolean;
  /** Set by whatever reports an error to the sender, also inside a response with status 200. */
  failure?: Failure;
  /** The client of the admitted sender, or of the public folder. */
  client?: ClientId;
  /**
   * For an S3 request with a temporary key: the key that the temporary one was issued for. Set once the session token
   * has been opened, so that the request's record names that key even if the signature is wrong or the token has
   * expired.
   */
  tokenParent?: string;
  /** The value of the `Vary` header, as accumulated by `varyBy`. */
  vary?: string;
  /** Set once the CORS headers of an S3 response are final. */
  isCorsDecided?: true;
  /** Relaxes the default `Cross-Origin-Resource-Policy`. */
  isForOtherOrigins?: true;
  /** Set as soon as the sender is known, even if the request is refused later. */
  requester?: Requester;
  /** The targeted files, if the path does not end with a file name. */
  files?: () => readonly AuditedFile[];
  /** Absent if the node keeps no audit log. */
  audit?: Audit;
}

export type ApiResponse = Response<unknown, ResponseLocals>;

/** One request and its response, as passed to a handler. */
export interface Exchange {
  readonly request: Request;
  readonly response: ApiResponse;
  readonly target: RequestTarget;
  readonly clock: Clock;
  /** Long-running work awaits this throttle, so that other requests get time too. */
  readonly throttle: EventLoopThrottle;
}

/**
 * Returns the file name that follows `prefix` in the path. Decodes the raw path, because the router must not interpret
 * `/`, `%2F` or `..` in a name.
 * @throws {DepositoError} `invalid-name`
 */
export function fileNameOf(exchange: Exchange, prefix: string): FileName {
  return parseFileName(nameAfter(exchange, prefix));
}

/** The decoded rest of the path. @throws {DepositoError} `invalid-name` */
export function nameAfter({ target }: Exchange, prefix: string): string {
  return percentDecode(target.path.slice(prefix.length), "invalid-name");
}

/** The path under which a file's bytes are served, percent-encoded. */
export function filePath(name: FileName): string {
  return `/v1/files/${encodeURIComponent(name).replaceAll("%2F", "/")}`;
}
