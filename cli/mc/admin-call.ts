/** Makes a call of MinIO's admin API on the alias in a command's first operand. */

import type { z } from "zod";
import { s3Codecs } from "../../node/server/server.ts";
import { targetOf } from "./aliases.ts";
import { type Call, McError } from "./command.ts";
import { callS3, notS3, type Request } from "./requests.ts";

interface AdminRequest extends Request {
  /** A body to send as encrypted JSON. */
  readonly sealed?: object;
  readonly isResponseSealed?: boolean;
}

/** Returns the response's body, decrypted. */
export async function callAdmin(call: Call, name: string, request: AdminRequest): Promise<Buffer> {
  const { alias, bucket } = targetOf(call);
  if (bucket !== "") throw new McError("mc admin takes an alias without a bucket: it acts on the whole server");
  const { envelopes } = await s3Codecs();
  const caller = { clientId: alias.accessKey, secret: alias.secretKey };
  const body = request.sealed && (await envelopes.seal(Buffer.from(JSON.stringify(request.sealed)), caller));
  const target = { alias, bucket: "minio", key: `admin/v3/${name}` };
  const response = await callS3(call, target, body === undefined ? request : { ...request, body });
  return request.isResponseSealed === true ? await envelopes.open(response, caller) : response;
}

/** Like `callAdmin`, for a response in JSON. */
export async function readAdmin<Value>(
  call: Call,
  name: string,
  request: AdminRequest,
  schema: z.ZodType<Value>,
): Promise<Value> {
  const body = await callAdmin(call, name, request);
  const { data } = schema.safeParse((await s3Codecs()).parseJson(body.toString()));
  if (data === undefined) throw notS3(targetOf(call));
  return data;
}
