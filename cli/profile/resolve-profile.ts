/**
 * Decides which cluster and credentials a command uses, by merging its options, the environment and the saved profiles.
 */

import type { Texts } from "../texts/texts.ts";
import { loadCaCertificates } from "./certificate-authority.ts";
import { parseEndpoints } from "./parse-endpoints.ts";
import type { Profile, Profiles } from "./profiles.ts";

/** The options that select a cluster and a client. */
export interface ProfileSelection {
  readonly profile?: string;
  readonly endpoint?: string;
  readonly ca?: string;
}

/**
 * Returns a variable that is meant to select a cluster. If it is empty or mistyped, the server on this machine must not
 * take that cluster's place.
 */
export function findClusterVariable(environment: NodeJS.ProcessEnv): string | undefined {
  return ["DEPOSITO_ENDPOINTS", "DEPOSITO_PROFILE", "DEPOSITO_PROFILES"].find(
    (name) => environment[name] !== undefined,
  );
}

/**
 * Each setting comes from the first source that has it: the command line (including a profile named there), the
 * environment, then the profile in use.
 * @throws {CommandError} `usage` if the profile does not exist or an address is invalid
 */
export function resolveProfile(
  options: ProfileSelection,
  environment: NodeJS.ProcessEnv,
  profiles: Profiles,
  texts: Texts,
  { skipsCurrent = false }: { readonly skipsCurrent?: boolean } = {},
): Profile {
  // Trimmed, because a header value cannot have surrounding spaces or a Windows line break.
  const fromEnvironment = (name: string): string | undefined => environment[name]?.trim() || undefined;
  const ca = loadCaCertificates(options.ca, environment, texts);
  const explicitEndpoints = options.endpoint === undefined ? undefined : parseEndpoints(options.endpoint);
  if (options.profile !== undefined) {
    const profile = profiles.get(options.profile, texts);
    return { ...profile, endpoints: explicitEndpoints ?? profile.endpoints, ca: ca ?? profile.ca };
  }
  const currentName = skipsCurrent ? undefined : profiles.current;
  const profile: Profile = currentName === undefined ? { endpoints: [] } : profiles.get(currentName, texts);
  const endpoints = fromEnvironment("DEPOSITO_ENDPOINTS");
  const clientId = fromEnvironment("DEPOSITO_CLIENT_ID") ?? profile.clientId;
  const secret = fromEnvironment("DEPOSITO_CLIENT_SECRET");
  // Use the profile's secret only for the profile's own client.
  const saved = secret === undefined && clientId === profile.clientId ? profile : undefined;
  return {
    endpoints: explicitEndpoints ?? (endpoints === undefined ? profile.endpoints : parseEndpoints(endpoints)),
    clientId,
    secret: secret ?? saved?.secret,
    ca: ca ?? profile.ca,
    rotationKey: saved?.rotationKey,
    adminToken: fromEnvironment("DEPOSITO_ADMIN_TOKEN") ?? profile.adminToken,
  };
}
