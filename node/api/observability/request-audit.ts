/**
 * Decides which lines one request writes to the audit log. Writes are always logged; a read is logged only if it was
 * denied, was a backup, or was given a temporary key.
 */

import { maxNameBytes } from "../../catalog/model/names.ts";
import type { AuditChange, ChangeListener } from "../../service/request/audit-changes.ts";
import { withoutLinkSecret } from "../escaped-links.ts";
import {
  type ApiResponse,
  type Audit,
  type AuditedFile,
  type AuditOutcome,
  type Exchange,
  fileNameOf,
} from "../exchange.ts";
import type { AuditLog } from "./audit-log.ts";

const readMethods = /^(?:GET|HEAD|OPTIONS|PROPFIND)$/;
/** Refusals because of the sender's identity or request rate. */
const deniedStatuses: readonly number[] = [401, 403, 429];
/** The only read that reveals the file names of all clients. */
const backupRoute = "/v1/cluster/backup";

/**
 * Logs each change as it is applied, so a bulk request buffers no lines and a client disconnect loses none. The request
 * itself is logged with its status when it ends. A change to the file that the request targets is merged into that
 * final line.
 */
export class RequestAudit implements Audit {
  readonly #log: AuditLog;
  readonly #exchange: Exchange;
  /** Captured at the start, because a closed connection has no address. */
  readonly #address: string | undefined;
  readonly #targetChanges = new Map<string, AuditChange>();
  #hasEnded = false;

  constructor(log: AuditLog, exchange: Exchange) {
    this.#log = log;
    this.#exchange = exchange;
    this.#address = exchange.request.ip;
  }

  readonly onChange: ChangeListener = (change, isCertain) => {
    const { name } = change;
    const isTarget =
      name !== undefined && !this.#hasEnded && filesOf(this.#exchange).some((file) => file.name === name);
    if (isTarget && isCertain && !this.#targetChanges.has(name)) this.#targetChanges.set(name, change);
    else this.#append({ outcome: isCertain ? "done" : "broken-off", ...change });
  };

  /** Logs a file of a bulk request that was not changed. The name has not been validated, so it is truncated. */
  logUnchanged(name: string, errorCode: string, outcome: "refused" | "failed" = "refused"): void {
    this.#append({ outcome, errorCode, name: name.slice(0, maxNameBytes) });
  }

  end(): void {
    const { request, response, target } = this.#exchange;
    this.#hasEnded = true;
    const status = response.headersSent ? response.statusCode : 0;
    const { route, failure, requester = {} } = response.locals;
    const isNotable = route === backupRoute || "issuedKey" in requester || deniedStatuses.includes(status);
    if (readMethods.test(request.method) && !isNotable) return;
    const isDryRun = new URLSearchParams(target.query).get("dryRun") === "true";
    // A file of a bulk request has a line of its own.
    const errorCode = failure?.name === undefined ? failure?.code : undefined;
    const fields = { status, outcome: outcomeOf(response), errorCode, ...(isDryRun && { dryRun: true }) };
    const files = filesOf(this.#exchange);
    if (files.length === 0) this.#append(fields);
    for (const { name } of files) this.#append({ ...fields, name, ...this.#targetChanges.get(name) });
  }

  #append(fields: Readonly<Record<string, unknown>>): void {
    const { request, response, target } = this.#exchange;
    const { requestId, route, requester } = response.locals;
    const { method } = request;
    const path = withoutLinkSecret(target.path);
    this.#log.append({ requestId, address: this.#address, ...requester, method, route, path, ...fields });
  }
}

function outcomeOf({ headersSent, statusCode, writableEnded }: ApiResponse): AuditOutcome {
  if (!headersSent || !writableEnded) return "broken-off";
  if (statusCode >= 500) return "failed";
  return statusCode >= 400 ? "refused" : "done";
}

/** The files that a request targets. */
export function filesOf(exchange: Exchange): readonly AuditedFile[] {
  return exchange.response.locals.files?.() ?? filesInPath(exchange);
}

/** Returns the targeted file if the route's path ends with a file name. */
function filesInPath(exchange: Exchange): readonly AuditedFile[] {
  const { route } = exchange.response.locals;
  if (!route.endsWith("/{name}")) return [];
  try {
    return [{ name: fileNameOf(exchange, route.slice(0, -"{name}".length)) }];
  } catch {
    return []; // not a valid file name
  }
}
