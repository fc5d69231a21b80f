/**
 * A check that knows nothing of rights: an open transfer ends if and only if the same request would now be refused. The
 * exception is a credential's plain expiry, which ends no transfer.
 */
import { Violation } from "../findings.ts";
import { http, s3 } from "../requests.ts";
import type { Nodes, Request } from "../server.ts";
import type { Caller } from "./keyring.ts";
import type { Name } from "./markers.ts";

/** The cache would send a small file in one write, which nothing can interrupt. */
const download = { headers: { "cache-control": "no-cache" } };
const upload = { method: "PUT", headers: { expect: "100-continue", "content-length": "5" }, body: "bytes" };

function transfersOf({ api }: Caller, name: Name): readonly Request[] {
  const request = api === "s3" ? s3("GET", name) : http("GET", `files/${name}`);
  return [download, upload].map((kind) => ({ ...request, ...kind }));
}

/**
 * Runs `change` while each caller downloads and uploads `name`, if it may. Returns what became of the transfers.
 * @throws {Violation}
 */
export async function checkTransfers(
  nodes: Nodes,
  { callers, name, isExpiry }: { callers: readonly Caller[]; name: Name; isExpiry: boolean },
  change: () => Promise<void> | void,
): Promise<readonly string[]> {
  const transfers = [];
  try {
    for (const caller of callers)
      for (const request of transfersOf(caller, name))
        transfers.push({ caller, request, held: await nodes.hold(request, caller.credentials) });
    await change();
    nodes.fireTimers(2000);
    const outcomes = [];
    for (const { caller, request, held } of transfers.filter((each) => each.held.status < 300)) {
      const again = await nodes.hold(request, caller.credentials);
      again.close();
      const what = `${request.method} with a ${caller.via}`;
      if (held.isOpen() !== (again.status < 300 || isExpiry))
        throw new Violation(
          held.isOpen() ? "a transfer outlasts its right" : "a transfer is cut without a reason",
          `${what} of ${caller.by} to ${request.path}, which now gets ${again.status}`,
        );
      outcomes.push(`${what}: ${held.isOpen() ? "goes on" : "cut"}`);
    }
    return outcomes;
  } finally {
    for (const { held } of transfers) held.close();
  }
}
