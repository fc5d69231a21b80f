import { maxNameBytes } from "../../catalog/model/names.ts";
import type { AuditChange, ChangeListener } from "../../service/request/audit-changes.ts";
import {
  type ApiResponse,
  type Audit,
  type AuditedFile,
  type AuditOutcome,
  type Exchange,
  fileNameOf,
} from "../exchange.ts";
import type { AuditLog } from "./audit-log.ts";

const readMethods = /^(?:GET|HEAD|OPTIONS)$/;
/** Refused for who asked, or how often. */
const deniedStatuses: readonly number[] = [401, 403, 429];
/** The only read that gives away every client's names. */
const backupRoute = "/v1/cluster/backup";

/**
 * Writes the audit lines of one request. Each change gets a line when it is applied, so a request for many files holds none back,
 * and one whose client has left loses none. The request gets a line when it ends, with its status; the change of the file
 * that it names is part of that line. A read gets one only if it was turned away, or was a backup.
 */
export class RequestAudit implements Audit {
  readonly #log: AuditLog;
  readonly #exchange: Exchange;
  /** A closed connection has no address. */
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
    const isTarget = name !== undefined && !this.#hasEnded && this.#files().some((file) => file.name === name);
    if (isTarget && isCertain && !this.#targetChanges.has(name)) this.#targetChanges.set(name, change);
    else this.#append({ outcome: isCertain ? "done" : "broken-off", ...change });
  };

  /** For one file of many that was not changed. Its name may be anything, so it is cut. */
  logUnchanged(name: string, outcome: "refused" | "failed" = "refused"): void {
    this.#append({ outcome, name: name.slice(0, maxNameBytes) });
  }

  end(): void {
    const { request, response, target } = this.#exchange;
    this.#hasEnded = true;
    const status = response.headersSent ? response.statusCode : 0;
    if (readMethods.test(request.method) && response.locals.route !== backupRoute && !deniedStatuses.includes(status))
      return;
    const isDryRun = new URLSearchParams(target.query).get("dryRun") === "true";
    const fields = { status, outcome: outcomeOf(response), ...(isDryRun && { dryRun: true }) };
    const files = this.#files();
    if (files.length === 0) this.#append(fields);
    for (const { name } of files) this.#append({ ...fields, name, ...this.#targetChanges.get(name) });
  }

  #files(): readonly AuditedFile[] {
    return this.#exchange.response.locals.files?.() ?? filesInPath(this.#exchange);
  }

  #append(fields: Readonly<Record<string, unknown>>): void {
    const { request, response, target } = this.#exchange;
    const { requestId, route, requester } = response.locals;
    const { method } = request;
    this.#log.append({ requestId, address: this.#address, ...requester, method, route, path: target.path, ...fields });
  }
}

function outcomeOf({ headersSent, statusCode, writableEnded }: ApiResponse): AuditOutcome {
  if (!headersSent || !writableEnded) return "broken-off";
  if (statusCode >= 500) return "failed";
  return statusCode >= 400 ? "refused" : "done";
}

/** Where the path ends with a file's name. */
function filesInPath(exchange: Exchange): readonly AuditedFile[] {
  const { route } = exchange.response.locals;
  if (!route.endsWith("/{name}")) return [];
  try {
    return [{ name: fileNameOf(exchange, route.slice(0, -"{name}".length)) }];
  } catch {
    return []; // no file can have such a name
  }
}
