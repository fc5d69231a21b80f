/** The route table of the HTTP API: collects every route from `routes/` into one list. */

import { contentTag, recordTag } from "../../catalog/model/preconditions.ts";
import { AttemptLimit } from "../admission/attempt-limit.ts";
import type { PageOptions } from "../pages/page-files.ts";
import type { EventStreams } from "../transfer/event-streams.ts";
import type { Authenticator } from "./authenticator.ts";
import type { Route, RouteOptions } from "./route.ts";
import { checkAccessRoute } from "./routes/clients/check-access.ts";
import {
  clientAccountRoute,
  clientsRoutes,
  registerClientRoute,
  resetSecretRoute,
  rotateSecretRoute,
} from "./routes/clients/clients.ts";
import { groupRoutes } from "./routes/clients/groups.ts";
import { keyRoutes } from "./routes/clients/keys.ts";
import { sessionRoute, signOutRoute } from "./routes/clients/sessions.ts";
import { signInRoutes } from "./routes/clients/sign-in.ts";
import { passwordRoute, userRoutes } from "./routes/clients/users.ts";
import { backupRoute, confirmBackupRoute } from "./routes/cluster/backup.ts";
import { encryptionKeyRoutes } from "./routes/cluster/encryption-keys.ts";
import { clusterEventsRoute } from "./routes/cluster/events.ts";
import { inviteRoute } from "./routes/cluster/invitations.ts";
import { jobsRoute } from "./routes/cluster/jobs.ts";
import { mirrorRoutes } from "./routes/cluster/mirrors.ts";
import {
  addNodeRoute,
  drainNodeRoutes,
  editNodeRoute,
  moveLeadershipRoute,
  pruneNodeRoute,
  raiseLevelRoute,
  removeMachineRoute,
  removeNodeRoute,
} from "./routes/cluster/nodes.ts";
import { notificationRoutes } from "./routes/cluster/notifications.ts";
import { encryptionJobRoute, plainFilesRoute } from "./routes/cluster/plain-files.ts";
import { remoteRoutes } from "./routes/cluster/remotes.ts";
import { requestRoutes } from "./routes/cluster/requests.ts";
import { editSettingsRoute } from "./routes/cluster/settings.ts";
import { clusterStatusRoute, clusterTrafficRoute } from "./routes/cluster/status.ts";
import { heldFilesRoute, unsafeFilesRoute } from "./routes/cluster/unsafe-files.ts";
import { webhookRoutes } from "./routes/cluster/webhooks.ts";
import { whatIfRoute } from "./routes/cluster/what-if.ts";
import { batchChangesRoute } from "./routes/files/batch-changes.ts";
import { bucketConfigRoutes } from "./routes/files/bucket-config.ts";
import { bucketRoutes } from "./routes/files/buckets.ts";
import { copyRoute } from "./routes/files/copy.ts";
import { depositRoute } from "./routes/files/deposit.ts";
import { depositArchiveRoute } from "./routes/files/deposit-archive.ts";
import { folderLinkRoutes } from "./routes/files/folder-links.ts";
import { folderMoveRoutes } from "./routes/files/folder-moves.ts";
import { endLinksRoute, linkRoute } from "./routes/files/links.ts";
import { pointRoutes } from "./routes/files/points.ts";
import { publicationRoutes } from "./routes/files/publications.ts";
import { editRoute, listRoute, recordRoute } from "./routes/files/records.ts";
import { removeRoute } from "./routes/files/remove.ts";
import { retrieveRoutes } from "./routes/files/retrieve.ts";
import { retrieveArchiveRoutes } from "./routes/files/retrieve-archive.ts";
import { rulesRoutes } from "./routes/files/rules.ts";
import { spaceRoutes } from "./routes/files/space.ts";
import { uploadRoutes } from "./routes/files/uploads.ts";
import { usageRoute } from "./routes/files/usage.ts";
import { versionRoutes } from "./routes/files/versions.ts";
import { bucketPolicyRoutes } from "./routes/policies/bucket-policies.ts";
import { policyRoutes } from "./routes/policies/policies.ts";
import { policyPreviewRoute } from "./routes/policies/preview.ts";
import { apiDocsRoutes } from "./routes/system/api-docs.ts";
import { consoleRoutes } from "./routes/system/console.ts";
import { metricsRoute } from "./routes/system/metrics.ts";
import { announceStopRoute, livezRoute, readyzRoute, stopzRoute } from "./routes/system/probes.ts";
import { problemPageRoutes } from "./routes/system/problem-pages.ts";
import { withUnmodifiedSince } from "./unmodified-since.ts";

/** Returns all routes. They are matched in this order, so the busiest come first. */
export function apiRoutes(
  options: RouteOptions & PageOptions,
  streams: EventStreams,
  authenticator: Authenticator,
): readonly Route[] {
  const { config, limits, clock } = options;
  // Operators are authenticated, and may register any number of clients.
  const perMinute = config.registration === "admin" ? Number.POSITIVE_INFINITY : limits.registrationsPerMinute;
  const registrations = new AttemptLimit({ description: "registrations", perMinute, clock });
  const routes: Route[] = [
    ...retrieveRoutes(options),
    withUnmodifiedSince(options, depositRoute(options), contentTag),
    withUnmodifiedSince(options, removeRoute(options), contentTag),
    recordRoute(options),
    withUnmodifiedSince(options, editRoute(options), ({ version }) => recordTag(version)),
    copyRoute(options),
    listRoute(options),
    usageRoute(options),
    ...spaceRoutes(options),
    ...uploadRoutes(options),
    depositArchiveRoute(options),
    ...retrieveArchiveRoutes(options),
    batchChangesRoute(options),
    registerClientRoute(options, registrations),
    clientAccountRoute(options),
    ...clientsRoutes(options),
    rotateSecretRoute(options),
    ...keyRoutes(options),
    checkAccessRoute(options),
    ...userRoutes(options),
    ...groupRoutes(options),
    ...policyRoutes(options),
    ...bucketPolicyRoutes(options),
    policyPreviewRoute(options),
    passwordRoute(options),
    sessionRoute(options, authenticator),
    signOutRoute(options),
    ...signInRoutes(options),
    linkRoute(options),
    endLinksRoute(options),
    ...folderLinkRoutes(options),
    ...publicationRoutes(options),
    resetSecretRoute(options),
    ...bucketRoutes(options),
    ...bucketConfigRoutes(options),
    ...rulesRoutes(options),
    ...folderMoveRoutes(options),
    ...versionRoutes(options),
    ...pointRoutes(options),
    clusterStatusRoute(options),
    clusterEventsRoute(options, streams),
    clusterTrafficRoute(options),
    unsafeFilesRoute(options),
    whatIfRoute(options),
    jobsRoute(options),
    ...requestRoutes(options),
    plainFilesRoute(options),
    encryptionJobRoute(options),
    inviteRoute(options),
    addNodeRoute(options),
    editNodeRoute(options),
    removeNodeRoute(options),
    removeMachineRoute(options),
    ...drainNodeRoutes(options),
    heldFilesRoute(options),
    pruneNodeRoute(options),
    ...remoteRoutes(options),
    ...mirrorRoutes(options),
    ...webhookRoutes(options),
    ...notificationRoutes(options),
    moveLeadershipRoute(options),
    raiseLevelRoute(options),
    editSettingsRoute(options),
    ...encryptionKeyRoutes(options),
    backupRoute(options),
    confirmBackupRoute(options),
    livezRoute(options),
    readyzRoute(options),
    stopzRoute(options),
    announceStopRoute(options),
    metricsRoute(options, authenticator),
    ...problemPageRoutes,
    ...consoleRoutes(options),
  ];
  routes.push(...apiDocsRoutes(routes, options.largeRequests));
  return routes;
}
