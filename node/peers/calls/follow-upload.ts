/** Both sides of the calls to a holder that assembles a multipart upload while its parts arrive. */

import { parseClientId, parseSha256 } from "../../base/ids.ts";
import { isUploadFile } from "../../catalog/model/multipart-names.ts";
import type { FileName } from "../../catalog/model/names.ts";
import type { ConnectionPool } from "../rpc/connection-pool.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import type { FollowedUpload, UploadFollower } from "../types.ts";
import { decodeBlobId, decodeList, isNonNegativeInteger, malformedResponse } from "./arguments.ts";

export function remoteFollower(pool: ConnectionPool): UploadFollower {
  return {
    async notePart({ clientId, name }, number) {
      await pool.call("shared", "note-part", [clientId, name, number], { isLong: true });
    },
    async maskedSha256({ clientId, name }, partIds) {
      const { args } = await pool.call("own", "digest-of-parts", [clientId, name, partIds], { isLong: true });
      const sha256 = typeof args === "string" ? parseSha256(args) : undefined;
      if (sha256 === undefined && args !== null) throw malformedResponse(pool.peer, "digest of parts");
      return sha256;
    },
  };
}

export const serveNotePart: CallHandler = async ({ args, services }) => {
  const [upload, number] = decodeCall(args);
  if (!isNonNegativeInteger(number)) throw malformedCall("a part number");
  await services.follower.notePart(upload, number);
  return { args: null };
};

export const serveDigestOfParts: CallHandler = async ({ args, services }) => {
  const [upload, partIds] = decodeCall(args);
  return { args: (await services.follower.maskedSha256(upload, decodeList(partIds, decodeBlobId))) ?? null };
};

function decodeCall(args: unknown): readonly [FollowedUpload, unknown] {
  const [client, name, last] = Array.isArray(args) ? (args as readonly unknown[]) : [];
  const clientId = typeof client === "string" ? parseClientId(client) : undefined;
  if (clientId === undefined || typeof name !== "string" || !isUploadFile(name))
    throw malformedCall("a client and the name of an upload");
  return [{ clientId, name: name as FileName }, last];
}
