/**
 * Both sides of the peer calls for resumable uploads: create, get status, append and remove. An unfinished upload is
 * stored on one node, and other nodes forward client requests to it with these calls. An ordinary PUT does not use
 * them: its copies travel through `small-blob-batcher.ts` or `remote-sink.ts`.
 */

import { z } from "zod";
import { idSchema } from "../../base/id-schema.ts";
import { parseClientId, parseUploadId } from "../../base/ids.ts";
import { freeTransient } from "../../base/transient-buffers.ts";
import type { SecretFingerprint } from "../../catalog/model/secret-fingerprint.ts";
import {
  checksumAlgorithms,
  parseUploadState,
  type UploadHolder,
  type UploadState,
} from "../../storage/uploads/upload-holder.ts";
import { uploadInfo } from "../../storage/uploads/upload-record.ts";
import { awaitResponse, type ConnectionPool } from "../rpc/connection-pool.ts";
import type { Exchange } from "../rpc/exchange.ts";
import { type CallHandler, malformedCall } from "../rpc/serve-calls.ts";
import { malformedResponse } from "./arguments.ts";

/** An `UploadHolder` that operates on the uploads stored on the peer. */
export function remoteUploads(pool: ConnectionPool): UploadHolder {
  const { commitMs, progressMs } = pool.deadlines;
  const awaitState = async (exchange: Exchange, timeoutMs: number, signal?: AbortSignal): Promise<UploadState> => {
    const state = parseUploadState((await awaitResponse(exchange, timeoutMs, { isLong: true, signal })).args);
    if (state === undefined) throw malformedResponse(pool.peer, "upload state");
    return state;
  };
  return {
    create: async (facts, signal, provenBy, sessionLimits) => {
      const args = { facts, provenBy, ...(sessionLimits !== undefined && { sessionLimits }) };
      return await awaitState(await pool.startCall("own", "create-upload", args), progressMs, signal);
    },
    status: async (upload) => await awaitState(await pool.startCall("shared", "look-at-upload", upload), progressMs),
    append: async (upload, { bytes, signal, ...part }) => {
      const exchange = await pool.startCall("own", "append-to-upload", { ...upload, ...part });
      try {
        for await (const chunk of bytes) {
          if (exchange.hasPeerFinished) break;
          await exchange.withTimeout(commitMs, "stopped accepting bytes", exchange.send(chunk));
          freeTransient([chunk]);
        }
        exchange.end(null);
      } catch (error) {
        // If the peer has already responded, report its response instead of this error.
        if (!exchange.hasPeerFinished) exchange.abandon(error as Error);
      }
      return await awaitState(exchange, commitMs, signal);
    },
    remove: async (upload) => void (await pool.call("shared", "remove-upload", upload)),
  };
}

export const serveCreateUpload: CallHandler = async ({ args, exchange, services }) => {
  const { facts, provenBy, sessionLimits } = parseArgs(createArgs, args);
  return { args: await services.uploads.create(facts, exchange.signal, provenBy, sessionLimits) };
};

export const serveGetUpload: CallHandler = async ({ args, services }) => ({
  args: await services.uploads.status(parseArgs(uploadKey, args)),
});

export const serveAppendToUpload: CallHandler = async ({ args, exchange, services }) => {
  const { clientId, uploadId, ...fields } = parseArgs(appendArgs, args);
  // A connection that breaks before the last byte does not abort the append, so the bytes received so far are kept.
  const aborter = new AbortController();
  exchange.signal.addEventListener("abort", () => {
    if (exchange.hasPeerFinished) aborter.abort();
  });
  const part = { ...fields, bytes: exchange.pieces(), signal: aborter.signal };
  return { args: await services.uploads.append({ clientId, uploadId }, part) };
};

export const serveRemoveUpload: CallHandler = async ({ args, services }) => {
  await services.uploads.remove(parseArgs(uploadKey, args));
  return {};
};

function parseArgs<T>(schema: z.ZodType<T>, args: unknown): T {
  const { data } = schema.safeParse(args);
  if (data === undefined) throw malformedCall("valid upload arguments");
  return data;
}

/** The fingerprint of the secret that authenticated the client's request. */
const provenBy = z
  .string()
  .regex(/^[0-9a-f]{16}$/)
  .transform((mark) => mark as SecretFingerprint)
  .optional();
const sessionLimits = z.string().optional();
/** `facts` is the wire name of the upload's `UploadInfo`. */
const createArgs = z.object({ facts: uploadInfo, provenBy, sessionLimits });
const uploadKey = z.object({ clientId: idSchema(parseClientId), uploadId: idSchema(parseUploadId) });
const appendArgs = uploadKey.extend({
  provenBy,
  sessionLimits,
  offset: z.int().min(0),
  checksum: z.object({ algorithm: z.enum(checksumAlgorithms), digest: z.string() }).or(z.undefined()),
});
