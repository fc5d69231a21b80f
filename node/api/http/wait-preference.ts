/**
 * Implements `Prefer: wait=N` (RFC 7240), which delays a response until the file is fully replicated or N seconds have
 * passed.
 */

import type { FileRecord } from "../../catalog/model/types.ts";
import type { Service } from "../../service/service.ts";
import type { Exchange } from "../exchange.ts";

/** Proxies time out after a minute without a byte. */
const maxWaitSeconds = 50;

/** The header's description in the OpenAPI document. */
export const preferDescription = `wait=N: respond when the file is fully replicated, or after N seconds (at most ${maxWaitSeconds}; RFC 7240)`;

/** Waits if the request has `Prefer: wait=N`. Returns the latest record and the headers that confirm the preference. */
export async function applyWaitPreference(
  service: Pick<Service, "whenReplicated">,
  { request, response }: Exchange,
  record: FileRecord,
): Promise<{ readonly record: FileRecord; readonly headers: Readonly<Record<string, string>> }> {
  const { prefer } = request.headers;
  const requestedSeconds = prefer === undefined ? undefined : parseWait([prefer].flat().join(", "));
  if (requestedSeconds === undefined) return { record, headers: {} };
  const seconds = Math.min(requestedSeconds, maxWaitSeconds);
  const disconnect = new AbortController();
  const onClose = () => disconnect.abort();
  response.once("close", onClose);
  const latest = await service.whenReplicated(record, { withinMs: seconds * 1000, signal: disconnect.signal });
  response.off("close", onClose);
  return { record: latest, headers: { "Preference-Applied": `wait=${seconds}` } };
}

const wait = /(?:^|,)[ \t]*wait[ \t]*(?:=([^,;]*))?(?=[,;]|$)/i;
const seconds = /^[ \t]*("?)(\d{1,9})\1[ \t]*$/;

/**
 * Returns the seconds of the first `wait` preference (RFC 7240 §4.3). Returns undefined if it is absent or malformed,
 * because a preference never causes an error.
 */
export function parseWait(value: string | undefined): number | undefined {
  const text = wait.exec(value ?? "")?.[1];
  const digits = seconds.exec(text ?? "")?.[2];
  return digits === undefined ? undefined : Number(digits);
}
