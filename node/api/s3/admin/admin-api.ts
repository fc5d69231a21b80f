/**
 * The part of MinIO's admin API that manages users. Calls are signed like S3 requests, and arrive on the S3 port.
 *
 *   signature ─► allowed? ─► known call? ─► query ─► body ─► decrypt ─► call ─► encrypt
 */

import { isUtf8 } from "node:buffer";
import { hash } from "node:crypto";
import { Envelopes } from "../../../s3-format/admin/envelope.ts";
import { AdminError, invalidArgument } from "../../../s3-format/admin/errors.ts";
import { S3Error } from "../../../s3-format/errors.ts";
import { managesKeys } from "../../../service/access/access-keys.ts";
import type { Grant } from "../../../service/request/grant.ts";
import { requireFullAccess } from "../../../service/request/permissions.ts";
import type { Exchange } from "../../exchange.ts";
import { connectionStateOf } from "../../request-context.ts";
import { parseQuery } from "../../request-target.ts";
import { send } from "../../response.ts";
import type { EventStreams } from "../../transfer/event-streams.ts";
import { documentBody } from "../../transfer/file-body.ts";
import { jsonChunks, sendLongJson } from "../../transfer/long-json.ts";
import { hasBody } from "../../transfer/unused-body.ts";
import { extraDigests, ObjectBody } from "../body/object-body.ts";
import { bucketExists, type S3Exchange, type S3Options } from "../exchange.ts";
import { parseAddress } from "../request/address.ts";
import { requestIdHeader, sendEmpty } from "../response/send.ts";
import { accessKeyCalls, temporaryKeysAdvice } from "./access-keys.ts";
import type { AdminCall, AdminRequest } from "./call.ts";
import { groupCalls } from "./groups.ts";
import { policyCalls } from "./policies.ts";
import { entityCalls } from "./policy-entities.ts";
import { quotaCalls } from "./quotas.ts";
import { infoCalls } from "./server-info.ts";
import { serviceAccountCalls } from "./service-accounts.ts";
import { traceCalls } from "./trace.ts";
import { userCalls } from "./users.ts";

const callPath = /^\/minio\/(admin|kms)\/v(\d+)\/(.*)$/s;
/** Room for the largest policy, inside an encrypted body. */
const maxBodyBytes = 32 * 1024;

const calls: ReadonlyMap<string, AdminCall> = new Map(
  Object.entries({
    ...userCalls,
    ...groupCalls,
    ...policyCalls,
    ...serviceAccountCalls,
    ...accessKeyCalls,
    ...entityCalls,
    ...quotaCalls,
    ...infoCalls,
    ...traceCalls,
  }),
);

/** A temporary key may make no other, or it could leave behind access that outlasts it. */
const callsWithoutAccounts: ReadonlySet<AdminCall> = new Set(
  Object.values({ ...quotaCalls, ...infoCalls, ...traceCalls }),
);

const adviceByCall: readonly (readonly [name: RegExp, advice: string])[] = [
  [/^temporary-account-info$/, temporaryKeysAdvice],
  [/^log$/, "read the server's log, or use deposito trace"],
  [/^metrics$/, "use deposito status --jobs, or mc admin prometheus generate"],
  [/heal/, "deposito repairs files by itself, and deposito status shows how far it is"],
  [
    /config/,
    "for notify_webhook, use deposito webhook add. For the rest, set variables or a file for --config, restart the server, and check it with deposito status",
  ],
  [/^(?:service|update)$/, "restart or upgrade the server with its service manager"],
  [/^tier/, "use deposito remote"],
  [/^pools/, "use deposito node"],
];
const generalAdvice =
  "mc admin works for users, groups, policies, service accounts, quotas, info and trace. For the rest, use deposito status, deposito client and deposito node";

/** A request whose signature was verified with `secret`. */
type SignedCall = Exchange & Pick<S3Exchange, "grant" | "query" | "signing" | "payload"> & { readonly secret: string };

export class AdminApi {
  readonly #options: S3Options;
  readonly #envelopes: Envelopes;
  readonly #streams: EventStreams;

  constructor(options: S3Options, streams: EventStreams) {
    this.#streams = streams;
    this.#options = options;
    this.#envelopes = new Envelopes(options);
  }

  /** Whether the request has the path of an admin call, known or not. */
  isCall({ request, target }: Exchange): boolean {
    if (!callPath.test(target.path)) return false;
    return parseAddress({ path: "/" }, request.headers, this.#options.settings.domains).bucketOfHost === undefined;
  }

  /** @throws {DepositoError} `invalid-query` */
  queryOf(exchange: Exchange): ReadonlyMap<string, string> {
    return parseQuery(exchange.target.query, ...(knownCall(exchange)?.listNames ?? []));
  }

  /**
   * Whether such a request means an object in the caller's bucket `minio`. Only a read does: a write would
   * report success for a call that was not made.
   */
  async meansObject({ request, target }: Exchange, grant: Grant): Promise<boolean> {
    if (knownCall({ request, target }) !== undefined || (request.method !== "GET" && request.method !== "HEAD"))
      return false;
    return await bucketExists(this.#options, { grant, bucket: "minio" });
  }

  /** @throws {AdminError}, {S3Error}, {DepositoError} */
  async serve(exchange: SignedCall): Promise<void> {
    const { grant, secret, signing, response, query } = exchange;
    // Version 2 does not sign the query, which names the user or the policy.
    if (signing === undefined) throw new S3Error("AccessDenied", "admin calls need a signature of version 4");
    if (!(knownCall(exchange)?.isForUsers && managesKeys(grant))) requireFullAccess(grant, "make admin calls");
    const call = findCall(exchange);
    if (grant.temporaryKey !== undefined && !callsWithoutAccounts.has(call))
      throw new S3Error(
        "AccessDenied",
        "a temporary key may not manage users, groups, policies or keys: use its parent",
      );
    const run = call.withQuery(query);
    const context = { ...connectionStateOf(response), consent: "all" } as const;
    const caller = { clientId: grant.party, secret, onAbort: context.onAbort };
    const received = await readBody(this.#options, exchange);
    if (call.body === undefined && received.length > 0) throw invalidArgument("this call takes no body");
    const body = decodeText(call.body === "encrypted" ? await this.#envelopes.open(received, caller) : received);
    // The key may have been removed while the request was queued.
    await response.locals.access?.confirm();
    const serveStream: AdminRequest["serveStream"] = (...stream) => this.#streams.serve(exchange, ...stream);
    const json = await run({ options: this.#options, grant, context, body, serveStream });
    if (call.isStream) return;
    if (json === undefined) return sendEmpty(exchange, call.status ?? 200);
    const type = call.encryptsResponse ? "application/octet-stream" : "application/json";
    const headers = { "Content-Type": type, "Cache-Control": "no-store", ...requestIdHeader(exchange) };
    const sendWhole = (whole: Buffer): void => send(exchange, { status: 200, headers, body: whole });
    if (!call.encryptsResponse) return await sendLongJson(exchange, json, headers, sendWhole);
    const plain = Buffer.concat(await Array.fromAsync(jsonChunks(exchange.clock, json)));
    sendWhole(await this.#envelopes.seal(plain, caller));
  }
}

function knownCall({ request, target }: Pick<Exchange, "request" | "target">): AdminCall | undefined {
  return calls.get(`${request.method} ${target.path.replace("/minio/admin/v3/", "")}`);
}

function findCall({ request: { method }, target }: Exchange): AdminCall {
  const [, api, version, name = ""] = callPath.exec(target.path) ?? [];
  // Clients that ask for a later version first fall back after this error.
  if (api === "admin" && version !== "3")
    throw new AdminError("XMinioAdminVersionMismatch", "only version 3 of the admin API is supported");
  const call = api === "admin" ? calls.get(`${method} ${name}`) : undefined;
  if (call !== undefined) return call;
  const [, advice = generalAdvice] = adviceByCall.find(([pattern]) => pattern.test(name)) ?? [];
  throw new S3Error("NotImplemented", `the ${api} call ${method} ${name} is not supported: ${advice}`);
}

/** Returns the body, once all of it matches what was signed. */
async function readBody({ config }: S3Options, exchange: SignedCall): Promise<Buffer> {
  const { request, payload, signing } = exchange;
  if (!hasBody(request)) return Buffer.alloc(0);
  const { headers } = request;
  const tooLarge = () => new S3Error("EntityTooLarge", "the body of an admin call is at most 32 KiB").toServiceError();
  const limit = { maxBytes: maxBodyBytes, tooLarge };
  const bytes = documentBody(exchange, config.limits.uploadIdleMs, limit, extraDigests(headers));
  const body = new ObjectBody({ headers, payload, signing, bytes });
  const whole = Buffer.concat(await Array.fromAsync(body));
  if (body.sha256 !== undefined && body.sha256 !== hash("sha256", whole))
    throw new S3Error("XAmzContentSHA256Mismatch", "the body does not match the signed x-amz-content-sha256");
  return whole;
}

function decodeText(bytes: Buffer): string {
  if (!isUtf8(bytes)) throw invalidArgument("the body is not UTF-8");
  return bytes.toString();
}
