/** HTTP routes for the backup's mirrors. They share the handlers of `remotes.ts`, and return only a mirror's fields. */

import { z } from "zod";
import {
  addedMirror,
  addMirrorRequest,
  mirrorEdit,
  mirrorEntry,
  mirrorList,
  mirrorProgress,
  promotionRequest,
} from "../../../../../client/wire/mirrors.ts";
import { flag } from "../../../../../client/wire.ts";
import type { ApiOptions } from "../../../options.ts";
import { operatorRoute } from "../../declare-route.ts";
import type { Route } from "../../route.ts";
import { randomIdempotencyHeader as headers, membershipContextOf } from "./nodes.ts";
import { addedJson, audit, cancelChange, editStore, newStoreOf, remoteJson, remoteParameter } from "./remotes.ts";

const path = "/v1/cluster/mirrors";
const onePath = `${path}/{mirror}`;
const removeQuery = z.strictObject({ deleteObjects: flag("Delete the mirror's objects first") });

export function mirrorRoutes({ service, config }: ApiOptions): readonly Route[] {
  const { mirrors } = service.remotes;
  return [
    operatorRoute("listMirrors", "get", path)
      .describe(
        "List the backup's mirrors. The routes for one remote take their names too, except to make or forget backups",
      )
      .json(200, "Every mirror", mirrorList, async () =>
        mirrorList.parse({ mirrors: (await mirrors.list()).map(remoteJson) }),
      ),
    operatorRoute("addMirror", "post", path)
      .describe("Add a store that gets a copy of the backup. It must be empty, or have been a mirror of this backup")
      .problems("name-taken", "remote-unusable", "node-mismatch", "node-busy", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(addMirrorRequest, config.limits)
      .json(201, "The mirror", addedMirror, async ({ exchange, body, consent }) => {
        const added = await mirrors.add(newStoreOf(config, body), { ...membershipContextOf(exchange), consent });
        audit(exchange, "add-mirror", body.name);
        return addedMirror.parse(addedJson(added));
      }),
    operatorRoute("editMirror", "patch", onePath)
      .describe(
        "Change a mirror's credentials, address, settings or owner. New credentials and addresses are tried first",
      )
      .problems("remote-unknown", "remote-unusable", "name-taken", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(mirrorEdit, config.limits)
      .parameter(remoteParameter)
      .json(200, "The changed mirror", mirrorEntry, async (input) =>
        mirrorEntry.parse(await editStore(mirrors, input)),
      ),
    operatorRoute("removeMirror", "delete", onePath)
      .describe("Forget a mirror. Its store keeps a whole backup, unless `deleteObjects` is set")
      .problems("remote-unknown", "precondition-failed", "invalid-header")
      .headers(headers)
      .query(removeQuery)
      .parameter(remoteParameter)
      .json(200, "The change is committed", mirrorProgress, async ({ exchange, query, remoteName: name }) => {
        const deletesObjects = query.deleteObjects;
        await mirrors.remove(name, { ...membershipContextOf(exchange), deletesObjects });
        audit(exchange, deletesObjects ? "empty-mirror" : "remove-mirror", name);
        return { name, done: !deletesObjects };
      }),
    operatorRoute("promoteMirror", "post", `${onePath}/promote`)
      .describe(
        "Make a mirror the backup, and the backup a mirror. It can be repeated, also after it is done. The leader gives up after 24 hours",
      )
      .problems("remote-unknown", "remote-unusable", "node-mismatch", "precondition-failed", "invalid-header")
      .headers(headers)
      .consent()
      .body(promotionRequest, config.limits)
      .parameter(remoteParameter)
      .json(200, "The change is committed", mirrorProgress, async ({ exchange, body, remoteName: name, consent }) => {
        const { standby: isStandby = false, acceptDataLoss: acceptLoss = false } = body;
        const request = { ...membershipContextOf(exchange), isStandby, acceptLoss, consent };
        const waiting = await mirrors.promote(name, request);
        audit(exchange, acceptLoss ? "force-promote-mirror" : "promote-mirror", name);
        return { name, done: waiting === undefined };
      }),
    operatorRoute("cancelMirrorChange", "post", `${onePath}/cancel`)
      .describe("Stop promoting or emptying a mirror")
      .problems("remote-unknown", "precondition-failed", "invalid-header")
      .headers(headers)
      .parameter(remoteParameter)
      .json(200, "The mirror follows the backup again", mirrorEntry, async (input) =>
        mirrorEntry.parse(await cancelChange(mirrors, input)),
      ),
  ];
}
