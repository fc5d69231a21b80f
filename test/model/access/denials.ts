/**
 * Checks that a `Deny` lasts as long as the bytes, and holds whichever way a request takes. They do not know which route a
 * step has used, only the owner's view before and after it.
 */
import { Violation } from "../findings.ts";
import { http } from "../requests.ts";
import type { Nodes } from "../server.ts";
import type { Effect, Rights } from "./accounts.ts";
import type { Caller } from "./keyring.ts";
import { contentIn } from "./markers.ts";
import type { Fact, FactKind, View } from "./view.ts";

const factsUnder = (view: View, kind: FactKind, prefix: string) =>
  [...view.facts.values()].filter((fact) => fact.kind === kind && fact.path.startsWith(prefix));

/** Finds a fact under `prefix` in `one` that has no match there in `other`. */
function onlyIn(one: View, other: View, kind: FactKind, prefix: string, field: keyof Fact): Fact | undefined {
  const others = factsUnder(other, kind, prefix).map((fact) => fact[field]);
  return factsUnder(one, kind, prefix).find((fact) => !others.includes(fact[field]));
}

const bytesIn = ({ value }: Fact) => value.split(" ")[0];
const tagIn = ({ value }: Fact) => contentIn(value).find((marker) => marker.startsWith("tag"));

/** Each returns a fact that shows the effect. */
const evidence: Record<Effect, (before: View, after: View, prefix: string) => Fact | undefined> = {
  // Bytes that leave the prefix could be destroyed by the next request.
  destroy: (before, after, prefix) => onlyIn(before, after, "stored", prefix, "value"),
  createBucket: (before, after, prefix) => onlyIn(after, before, "bucket", prefix, "path"),
  publish: (before, after, prefix) => onlyIn(after, before, "acl", prefix, "value"),
  retag: (before, after, prefix) =>
    factsUnder(after, "object", prefix).find((fact) => {
      const earlier = before.all(["object"], fact.path).filter((each) => bytesIn(each) === bytesIn(fact));
      return earlier.length > 0 && !earlier.map(tagIn).includes(tagIn(fact));
    }),
};

/** A holder's own step has none of the effects that are denied to the holder. @throws {Violation} */
export function checkEffects(what: string, before: View, after: View, denials: Rights): void {
  for (const { prefix, effect } of denials) {
    const fact = effect && evidence[effect](before, after, prefix);
    if (fact !== undefined) throw new Violation(`${what} has the denied effect '${effect}'`, JSON.stringify(fact));
  }
}

export interface Denied {
  readonly caller: Caller;
  readonly denials: Rights;
}

/**
 * After anybody's step that names no policy, a caller still cannot list, read or destroy the bytes that were denied to it.
 * `nameAfter` follows a renamed bucket. Whoever may read a single file may copy or move it out of a denial's reach.
 * Returns the number of refusals.
 * @throws {Violation}
 */
export async function checkStillDenied(
  nodes: Nodes,
  { caller, denials }: Denied,
  [before, after]: readonly [View, View],
  nameAfter = (name: string) => name,
): Promise<number> {
  let refusals = 0;
  for (const { prefix, actions } of denials) {
    const kept = factsUnder(before, "stored", prefix).filter(({ path, id }) =>
      after.get("stored", nameAfter(path), id),
    );
    for (const name of new Set(kept.map(({ path }) => nameAfter(path)))) {
      const [newest] = after.versionNumbers.get(name) ?? [];
      const isCurrent = after.get("file", name) !== undefined;
      const attempts = [
        ["list", http("GET", "records")],
        ["list", http("GET", "versions?limit=1000")],
        ["get", http("GET", isCurrent ? `files/${name}` : `files/${name}?version=${newest}`)],
        ["delete", http("DELETE", `versions/${name}`)],
      ] as const;
      for (const [action, request] of attempts.filter(([each]) => actions.includes(each))) {
        const { status, text } = await nodes.sendAs(request, caller.credentials);
        if (status < 300 && (action !== "list" || text.includes(`"${name}"`)))
          throw new Violation(`a Deny of ${action} has ended unasked`, `for ${caller.by} and ${name}: ${text}`);
        refusals += 1;
      }
    }
  }
  return refusals;
}
