/**
 * Rules in JSON, with the property names that the releases wrote. A lifecycle configuration is stored as JSON, and a
 * retry is recognised by a hash of JSON, also on a node of another release. So these names and their order never change:
 *
 *   in the code                          in JSON
 *   LifecycleRule.s3Rule                 told
 *   LifecycleRule.effect                 asks
 *   LifecycleRule.effect.s3VersionsMs    asks.keepFormerMs
 *   RulesChange.restorableMs             keepFormerMs
 */

export interface StoredLifecycleRule {
  readonly told?: object | undefined;
  readonly asks?: object | undefined;
}

interface DecodedLifecycleRule {
  readonly s3Rule?: object | undefined;
  readonly effect?: object | undefined;
}

export function encodeLifecycleRule({ s3Rule, effect }: DecodedLifecycleRule): StoredLifecycleRule {
  return { told: s3Rule, asks: effect && renameKey(effect, "s3VersionsMs", "keepFormerMs") };
}

export function decodeLifecycleRule({ told, asks }: StoredLifecycleRule): DecodedLifecycleRule {
  if (asks === undefined) return { s3Rule: told };
  return { s3Rule: told, effect: asks && renameKey(asks, "keepFormerMs", "s3VersionsMs") };
}

/** The text by which a retry of a `RulesChange` is recognised. */
export function rulesChangeFingerprint(folder: string, change: object): string {
  return JSON.stringify([folder, renameKey(change, "restorableMs", "keepFormerMs")]);
}

/** The renamed key keeps its position. */
function renameKey(fields: object, from: string, to: string): object {
  if (!Object.hasOwn(fields, from)) return fields;
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key === from ? to : key, value]));
}
