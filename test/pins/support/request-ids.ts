/**
 * Runs the real handlers of both APIs up to the point where a request looks for its earlier attempts, and returns the
 * command id that it looks for. The service is a stub, which says that every bucket and file exists.
 */

import { once } from "node:events";
import { createServer, request as httpRequest, type IncomingMessage } from "node:http";
import { text } from "node:stream/consumers";
import type { TestContext } from "node:test";
import express from "express";
import { EventLoopThrottle } from "../../../node/api/admission/event-loop-throttle.ts";
import type { Exchange } from "../../../node/api/exchange.ts";
import { apiRoutes } from "../../../node/api/http/api-routes.ts";
import { defaultApiLimits } from "../../../node/api/options.ts";
import { parseQuery, requestTarget } from "../../../node/api/request-target.ts";
import type { S3Exchange, S3Options } from "../../../node/api/s3/exchange.ts";
import { routeRequest } from "../../../node/api/s3/router.ts";
import { systemClock } from "../../../node/base/clock.ts";
import type { CommandId } from "../../../node/base/ids.ts";
import type { CatalogView } from "../../../node/catalog/model/types.ts";
import { levelKey } from "../../../node/catalog/tables/keys.ts";
import { BackupMemory } from "../../../node/maintenance/remote-backup/backup-memory.ts";
import type { RegisterClientContext } from "../../../node/service/access/authentication.ts";
import * as members from "../../../node/service/cluster/members.ts";
import type { RemovalOptions } from "../../../node/service/cluster/removal-consequences.ts";
import { setStoreSettings } from "../../../node/service/cluster/store-settings.ts";
import { limitVersions } from "../../../node/service/folders/versioning-steps.ts";
import type { ServiceOptions } from "../../../node/service/options.ts";
import { policyChange } from "../../../node/service/policy/policy-change.ts";
import { remoteOperations } from "../../../node/service/remotes/operations.ts";
import { BatchIdempotency } from "../../../node/service/request/batch-idempotency.ts";
import type { RequestIdempotency } from "../../../node/service/request/idempotency.ts";
import { ann, deposit, founding, id, nodes, TestCatalog } from "../../catalog/support/fixture.ts";
import { addRemote } from "../../catalog/support/remote-fixture.ts";
import { grantOf } from "../../support/grants.ts";
import { listenOnFreePort } from "../../support/listen-on-free-port.ts";
import { testKeys } from "../../support/test-keys.ts";
import { fixedRandom } from "./fixed-crypto.ts";

class LookedUp extends Error {}

function lookUp(commandId: CommandId | undefined): never {
  throw new LookedUp(commandId);
}

const stored = new TestCatalog({ ...founding(nodes(1)), level: 6 });
const { record } = stored.deposited(deposit("abc", 1, nodes(1), { name: "bucket/c" }));
const catalog = { get: (key: Uint8Array) => stored.get(key), commands: { find: lookUp } } as unknown as CatalogView;
stored.apply(addRemote("far"));
export const grant = grantOf(catalog, ann);

/** Raises the store's level until the test ends, for requests that are refused at a lower one before they get an id. */
export function useLevel(t: TestContext, level: number): void {
  const before = { key: levelKey, value: stored.get(levelKey) };
  stored.apply({ type: "raise-level", level });
  t.after(() => stored.write([before]));
}

interface Context {
  readonly id?: CommandId;
  readonly idempotency?: RequestIdempotency | BatchIdempotency | undefined;
}

/** Stands for every operation that takes a request's context, at whichever position. */
export async function change(...parameters: readonly (Context | undefined)[]): Promise<void> {
  const idempotency = parameters.find((each) => each?.idempotency)?.idempotency;
  if (idempotency instanceof BatchIdempotency) await idempotency.proposeNext(lookUp);
  else idempotency?.storedResponse(catalog);
  lookUp(parameters.at(-1)?.id);
}

/** The operator's changes get their ids in the service. */
const real = {
  replication: { catalog, barrier: async () => undefined, members: () => [] },
  clusterKeys: testKeys,
  clock: systemClock,
} as unknown as ServiceOptions;

const service = {
  clusterKeys: testKeys,
  record: async () => ({ ...record, attributes: { isPublic: true } }),
  edit: change,
  remove: change,
  changeBatch: change,
  moves: { openings: async () => [] },
  storedDeposit: change,
  editClient: change,
  removeKey: change,
  folderLinks: {
    // A new link has no command id. Its credentials make a retry create the same link.
    create(_grant: unknown, _link: unknown, { credentials }: RegisterClientContext): never {
      throw new LookedUp(`${credentials?.clientId} ${credentials?.secret}`);
    },
    end: change,
  },
  users: { add: change, set: change, remove: change },
  groups: { set: change, remove: change },
  policies: {
    set: (_grant: unknown, _policy: unknown, { context }: { readonly context: Context }) => change(context),
    remove: change,
  },
  rules: { set: change, replace: change, of: () => ({ hasLocks: true }) },
  publications: {
    set: change,
    list: async () => [],
    policyChange: (_grant: unknown, bucket: string, policy?: string) => policyChange(catalog, ann, bucket, policy),
  },
  buckets: {
    requireRights: () => undefined,
    set: change,
    setVersioning: change,
    limitVersions: limitVersions.bind(undefined, real as never),
    remove: change,
    isConfigured: () => true,
    wasApplied: ({ idempotency }: { readonly idempotency: RequestIdempotency }) => idempotency.storedResponse(catalog),
    hasMinioKeys: () => false,
    row: () => ({ createdAt: 1, publication: { reads: ["*"] }, rules: { hasLocks: true } }),
    settings: () => ({}),
    subscribable: () => ["hook"],
  },
  versions: {
    remove: change,
    revert: change,
    revertFolder: change,
    revertToPoint: change,
    purgeFolder: change,
    cleanUp: change,
    s3: { edit: change, versioning: () => undefined, find: async () => ({ type: "version", record }) },
  },
  remotes: {
    ...remoteOperations({ ...real, backupMemory: new BackupMemory() }),
    names: () => [{ id: 9, name: "far", state: "active" }],
    resolve: () => 9,
  },
  setStoreSettings: setStoreSettings.bind(undefined, real),
  addMember: members.addMember.bind(undefined, real),
  setMember: members.setMember.bind(undefined, real),
  drainMember: members.drainMember.bind(undefined, real),
  removeMember: members.removeMember.bind(undefined, real as RemovalOptions),
  removeMachine: members.removeMachine.bind(undefined, real as RemovalOptions),
};

const options = {
  service,
  clock: systemClock,
  random: fixedRandom,
  limits: defaultApiLimits,
  config: { limits: { uploadIdleMs: 600_000 } },
  settings: { domains: [], storageClasses: {} },
} as unknown as Parameters<typeof apiRoutes>[0] & S3Options;

const routes = apiRoutes(options, undefined as never, undefined as never);

async function handle(exchange: Exchange): Promise<void> {
  const { request, target } = exchange;
  if (!target.path.startsWith("/v1/")) {
    const [, bucket = "", key = ""] = target.path.split("/");
    const query = parseQuery(target.query);
    const s3 = { ...exchange, grant, bucket, key, query, payload: "UNSIGNED-PAYLOAD" } as S3Exchange;
    return await routeRequest(s3).run(options, s3);
  }
  const route = routes.find(
    ({ method, path }) =>
      method === request.method.toLowerCase() &&
      new RegExp(`^${path.replace(/\{name\}$/, ".+").replaceAll(/\{\w+\}/g, "[^/]+")}$`).test(target.path),
  );
  if (route === undefined) throw new Error("no such route");
  if ("handle" in route) await route.handle(exchange, grant);
  else await route.handleOptimistically(exchange, { grant, confirm: async () => undefined });
}

/** The result of `work` is the id that it has looked for, or else its error. */
export function idLookedUpBy(work: Promise<unknown>): Promise<string> {
  return work.then(
    () => "no id was looked up",
    (error: Error) => (error instanceof LookedUp ? error.message : String(error.stack)),
  );
}

export const idOfContext = (context: Context) => idLookedUpBy(change(context));

/** Returns a function that sends a request such as `PUT /bucket?cors`, always with the same idempotency key. */
export async function startIdServer() {
  const throttle = new EventLoopThrottle(systemClock);
  const app = express().use(async (request, response) => {
    const exchange = { request, response, target: requestTarget(request.url), clock: systemClock, throttle };
    response.end(await idLookedUpBy(handle(exchange as unknown as Exchange)));
  });
  const port = await listenOnFreePort(createServer(app));
  return async (line: string, body = "", conditions: Readonly<Record<string, string>> = {}): Promise<string> => {
    const [method, path = ""] = line.split(" ");
    const headers = {
      ...(path.startsWith("/v1/")
        ? { "idempotency-key": id(9), "content-type": "application/json" }
        : { "amz-sdk-invocation-id": "key" }),
      ...conditions,
    };
    const sent = httpRequest({ host: "127.0.0.1", port, method, path, headers, agent: false }).end(body);
    const [response] = (await once(sent, "response")) as [IncomingMessage];
    return await text(response);
  };
}
