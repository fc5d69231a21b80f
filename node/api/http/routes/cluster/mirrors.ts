/** HTTP routes with which operators add, list, change, promote and remove the backup's mirrors. */

import { z } from "zod";
import { formatRemoteAddress } from "../../../../../client/base/remote-address.ts";
import {
  addedMirror,
  addMirrorRequest,
  type MirrorEdit,
  type MirrorJson,
  mirrorEdit,
  mirrorEntry,
  mirrorList,
  mirrorProgress,
  promotionRequest,
} from "../../../../../client/wire/mirrors.ts";
import { flag } from "../../../../../client/wire.ts";
import type { MirrorSettings } from "../../../../catalog/model/remote-types.ts";
import type { FoundMirror } from "../../../../catalog/remotes/mirrors.ts";
import type { ApiOptions } from "../../../options.ts";
import { operatorRoute } from "../../declare-route.ts";
import { pathSegment } from "../../path-parameters.ts";
import type { Route } from "../../route.ts";
import { randomIdempotencyHeader as headers, membershipContextOf } from "./nodes.ts";
import { addressOf, audit, connectionOf, refuseStorageClass } from "./remotes.ts";

const path = "/v1/cluster/mirrors";
const onePath = `${path}/{mirror}`;
const mirrorParameter = pathSegment(z.string().meta({ description: "The mirror's name" }), (name) => ({ name }));
const removeQuery = z.strictObject({ deleteObjects: flag("Delete the mirror's objects first") });

export function mirrorRoutes({ service, config }: ApiOptions): readonly Route[] {
  return [
    operatorRoute("listMirrors", "get", path)
      .describe("List the backup's mirrors. The routes that verify, prune and list backups take their names too")
      .json(200, "Every mirror", mirrorList, async () => ({
        mirrors: (await service.remotes.mirrors.list()).map(mirrorJson),
      })),
    operatorRoute("addMirror", "post", path)
      .describe("Add a store that gets a copy of the backup. It must be empty, or have been a mirror of this backup")
      .problems("name-taken", "remote-unusable", "node-mismatch", "node-busy", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(addMirrorRequest, config.limits)
      .json(201, "The mirror", addedMirror, async ({ exchange, body, consent }) => {
        const { name, credentials } = body;
        refuseStorageClass(config, name);
        const { keepsVersions, sharesDisk, ...added } = await service.remotes.mirrors.add(
          { name, ...addressOf(body.address), ...connectionOf(body), credentials, settings: settingsOf(body) },
          { ...membershipContextOf(exchange), consent },
        );
        audit(exchange, "add-mirror", name);
        return { ...mirrorJson(added), ...(keepsVersions && { keepsVersions }), ...(sharesDisk && { sharesDisk }) };
      }),
    operatorRoute("editMirror", "patch", onePath)
      .describe("Change a mirror's credentials, address or settings. New credentials and addresses are tried first")
      .problems("remote-unknown", "remote-unusable", "name-taken", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(mirrorEdit, config.limits)
      .parameter(mirrorParameter)
      .json(200, "The changed mirror", mirrorEntry, async ({ exchange, body, name, consent }) => {
        const address = body.address === undefined ? undefined : addressOf(body.address);
        const change = { address, ...connectionOf(body), credentials: body.credentials, settings: settingsOf(body) };
        const changed = await service.remotes.mirrors.set(name, change, { ...membershipContextOf(exchange), consent });
        audit(exchange, "set-mirror", changed.mirror.name);
        return mirrorJson(changed);
      }),
    operatorRoute("removeMirror", "delete", onePath)
      .describe("Forget a mirror. Its store keeps a whole backup, unless `deleteObjects` is set")
      .problems("remote-unknown", "precondition-failed", "invalid-header")
      .headers(headers)
      .query(removeQuery)
      .parameter(mirrorParameter)
      .json(200, "The change is committed", mirrorProgress, async ({ exchange, query, name }) => {
        const deletesObjects = query.deleteObjects;
        await service.remotes.mirrors.remove(name, { ...membershipContextOf(exchange), deletesObjects });
        audit(exchange, deletesObjects ? "empty-mirror" : "remove-mirror", name);
        return { name, done: !deletesObjects };
      }),
    operatorRoute("promoteMirror", "post", `${onePath}/promote`)
      .describe("Make a mirror the backup, and the backup a mirror. It can be repeated, also after it is done")
      .problems("remote-unknown", "remote-unusable", "node-mismatch", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(promotionRequest, config.limits)
      .parameter(mirrorParameter)
      .json(200, "The change is committed", mirrorProgress, async ({ exchange, body, name, consent }) => {
        const { standby: isStandby = false, acceptDataLoss: acceptLoss = false } = body;
        const request = { ...membershipContextOf(exchange), isStandby, acceptLoss, consent };
        const waiting = await service.remotes.mirrors.promote(name, request);
        audit(exchange, acceptLoss ? "force-promote-mirror" : "promote-mirror", name);
        return { name, done: waiting === undefined };
      }),
    operatorRoute("cancelMirrorChange", "post", `${onePath}/cancel`)
      .describe("Stop promoting or emptying a mirror")
      .problems("remote-unknown", "precondition-failed", "invalid-header")
      .headers(headers)
      .parameter(mirrorParameter)
      .json(200, "The mirror follows the backup again", mirrorEntry, async ({ exchange, name }) => {
        const kept = await service.remotes.mirrors.cancel(name, membershipContextOf(exchange));
        audit(exchange, "set-mirror", kept.mirror.name);
        return mirrorJson(kept);
      }),
  ];
}

function settingsOf({ maxBytesPerSecond, copyEverySeconds, warnAfterSeconds }: MirrorEdit): Partial<MirrorSettings> {
  return {
    ...(maxBytesPerSecond !== undefined && { maxBytesPerSecond }),
    ...(copyEverySeconds !== undefined && { copyEveryMs: 1000 * copyEverySeconds }),
    ...(warnAfterSeconds !== undefined && { warnAfterMs: 1000 * warnAfterSeconds }),
  };
}

function mirrorJson({ backup, mirror }: FoundMirror): MirrorJson {
  const { name, region, addressing, state, settings } = mirror;
  return {
    name,
    address: formatRemoteAddress(mirror),
    region,
    addressing,
    hasCaCertificate: mirror.caCertificate !== undefined,
    mirrorOf: backup.name,
    state,
    maxBytesPerSecond: settings.maxBytesPerSecond,
    copyEverySeconds: settings.copyEveryMs / 1000,
    warnAfterSeconds: settings.warnAfterMs / 1000,
    unknownBackups: mirror.unknownBackups,
  };
}
