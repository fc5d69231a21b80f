import { fileTag, recordTag } from "../../catalog/preconditions.ts";
import type { FileRecord } from "../../catalog/types.ts";
import { AttemptLimit } from "../attempt-limit.ts";
import type { ApiOptions } from "../context.ts";
import type { HttpMetrics } from "../http-metrics.ts";
import type { RequestQueue } from "../waiting-line.ts";
import type { Authenticator } from "./authenticator.ts";
import type { EventStreams } from "./event-streams.ts";
import { openApiDocument } from "./openapi.ts";
import type { PageOptions } from "./page-files.ts";
import type { Route } from "./route.ts";
import { depositArchiveRoute } from "./routes/archive.ts";
import { retrieveArchiveRoutes } from "./routes/archive-out.ts";
import { backupRoute } from "./routes/backup.ts";
import { batchChangesRoute } from "./routes/changes.ts";
import { clientAccountRoute, clientsRoutes, registerClientRoute, rotateSecretRoute } from "./routes/clients.ts";
import { clusterStatusRoute, clusterTrafficRoute } from "./routes/cluster.ts";
import { clusterEventsRoute } from "./routes/cluster-events.ts";
import { consoleRoutes } from "./routes/console.ts";
import { copyRoute } from "./routes/copy.ts";
import { depositRoute } from "./routes/deposit.ts";
import { livezRoute, readyzRoute } from "./routes/health.ts";
import { keyRoutes } from "./routes/keys.ts";
import { metricsRoute } from "./routes/metrics.ts";
import { resetSecretRoute } from "./routes/new-secret.ts";
import {
  addNodeRoute,
  drainNodeRoutes,
  moveLeadershipRoute,
  raiseLevelRoute,
  removeNodeRoute,
} from "./routes/nodes.ts";
import { apiDocsRoutes } from "./routes/openapi-document.ts";
import { problemPageRoutes } from "./routes/problem-page.ts";
import { publicationRoutes } from "./routes/public-folders.ts";
import { editRoute, listRoute, recordRoute } from "./routes/records.ts";
import { removeRoute } from "./routes/remove.ts";
import { retrieveRoutes } from "./routes/retrieve.ts";
import { rulesRoutes } from "./routes/rules.ts";
import { heldFilesRoute, unsafeFilesRoute } from "./routes/unsafe-files.ts";
import { uploadRoutes } from "./routes/uploads.ts";
import { usageRoute } from "./routes/usage.ts";
import { versionRoutes } from "./routes/versions.ts";
import { whatIfRoute } from "./routes/what-if.ts";
import { withUnmodifiedSince } from "./unmodified-since.ts";

const tagOfFile = ({ blob }: FileRecord) => fileTag(blob.sha256);

/** What the routes share. */
interface RoutesOptions {
  readonly streams: EventStreams;
  readonly largeRequests: RequestQueue;
  readonly authenticator: Pick<Authenticator, "authenticate">;
}

/** Every route of the API, the busiest first, as they are tried in this order. */
export function apiRoutes(
  options: ApiOptions & PageOptions,
  metrics: HttpMetrics,
  { streams, largeRequests, authenticator }: RoutesOptions,
): readonly Route[] {
  const { config, limits, clock } = options;
  // Operators are authenticated, and may register any number of clients.
  const perMinute = config.registration === "admin" ? Number.POSITIVE_INFINITY : limits.registrationsPerMinute;
  const registrations = new AttemptLimit({ description: "registrations", perMinute, clock });
  const routes: Route[] = [
    ...retrieveRoutes(options, metrics),
    withUnmodifiedSince(options, depositRoute(options, metrics), tagOfFile),
    withUnmodifiedSince(options, removeRoute(options), tagOfFile),
    recordRoute(options),
    withUnmodifiedSince(options, editRoute(options), ({ version }) => recordTag(version)),
    copyRoute(options),
    listRoute(options, largeRequests),
    usageRoute(options),
    ...uploadRoutes(options, metrics),
    depositArchiveRoute(options, metrics, largeRequests),
    ...retrieveArchiveRoutes(options, metrics, largeRequests),
    batchChangesRoute(options, largeRequests),
    registerClientRoute(options, registrations),
    clientAccountRoute(options),
    ...clientsRoutes(options),
    rotateSecretRoute(options),
    ...keyRoutes(options),
    ...publicationRoutes(options),
    resetSecretRoute(options),
    ...rulesRoutes(options),
    ...versionRoutes(options),
    clusterStatusRoute(options),
    clusterEventsRoute(options, streams),
    clusterTrafficRoute(options, largeRequests),
    unsafeFilesRoute(options),
    whatIfRoute(options),
    addNodeRoute(options),
    removeNodeRoute(options),
    ...drainNodeRoutes(options),
    heldFilesRoute(options),
    moveLeadershipRoute(options),
    raiseLevelRoute(options),
    backupRoute(options),
    livezRoute(options),
    readyzRoute(options),
    metricsRoute(options, authenticator),
    ...problemPageRoutes,
    ...consoleRoutes(options),
  ];
  let document: unknown;
  routes.push(...apiDocsRoutes(() => (document ??= openApiDocument(routes)), largeRequests));
  return routes;
}
