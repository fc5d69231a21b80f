/** Stops a node for which `/stopz` or `what-if` promises something, and then reads and writes. */

import type { NodeId } from "../../../node/base/ids.ts";
import { ask, type ClaimRun, noticedWithinMs, servingNodes } from "./claim-run.ts";
import type { Claim } from "./known-files.ts";

/** The cluster must settle after each stop, which is most of the cost of a run. */
const maxStops = 2;

export async function verifyForecasts(run: ClaimRun): Promise<void> {
  const { world, outages, files } = run;
  let stops = 0;
  // Ready nodes go first, because the cluster depends on them most.
  const rank = (id: NodeId) => (world.hosts.apis.get(id)?.options.readiness().ready ? 0 : 1);
  for (const id of servingNodes(run).toSorted((one, other) => rank(one) - rank(other))) {
    const claims = [await stopClaim(run, id), await whatIfClaim(run, id)].filter((claim) => claim !== undefined);
    if (claims.length === 0) continue;
    await outages.stop(world.node(id));
    for (const claim of claims) await files.verify(claim);
    outages.start(world.node(id));
    await world.timeline.sleep(noticedWithinMs);
    stops += 1;
    if (stops === maxStops) return;
  }
}

/** If a node may stop, writes go on without it, and no file becomes unreadable. */
async function stopClaim(run: ClaimRun, id: NodeId): Promise<Claim | undefined> {
  const readable = await run.files.readable();
  const { reasons } = await ask(run, id, (service) => service.forecastStop());
  run.world.coverage.count(reasons.length === 0 ? "stops allowed" : "stops refused");
  if (reasons.length > 0) return undefined;
  const text = `while ${run.outages.describe()}, ${id} says that it may stop`;
  return { check: "MayStop", text, readable, acceptsWrites: true };
}

async function whatIfClaim(run: ClaimRun, id: NodeId): Promise<Claim | undefined> {
  const asked = run.random.pick(servingNodes(run));
  const { servesReads, acceptsWrites, files } = await ask(run, asked, (service) =>
    service.whatIf({ grant: undefined, nodes: [id], isAborted: () => false }),
  );
  const readable = servesReads && files.unreadable === 0 ? run.files.names : [];
  if (readable.length === 0 && !acceptsWrites) return undefined;
  run.world.coverage.count("forecasts tried");
  const forecast = JSON.stringify({ acceptsWrites, unreadable: files.unreadable });
  const text = `while ${run.outages.describe()}, ${asked} predicts ${forecast} without ${id}`;
  return { check: "ForecastHolds", text, readable, acceptsWrites };
}
