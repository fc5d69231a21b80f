import type { Texts } from "../texts/texts.ts";
import { loadCaCertificates } from "./certificate-authority.ts";
import { parseEndpoints } from "./parse-endpoints.ts";
import type { Profile, Profiles } from "./profiles.ts";

/** The options that name a cluster and a client. */
export interface ProfileSelection {
  readonly profile?: string;
  readonly endpoint?: string;
  readonly ca?: string;
}

/**
 * The cluster and the credentials to use, each taken from the first that has it: the command line, a profile named there
 * included; the environment; the profile in use.
 * @throws {CommandError} `usage` for a profile that does not exist, and for what is no address
 */
export function resolveProfile(
  options: ProfileSelection,
  environment: NodeJS.ProcessEnv,
  profiles: Profiles,
  texts: Texts,
): Profile {
  const fromEnvironment = (name: string): string | undefined => environment[name]?.trim() || undefined; // a header field has no blanks at its ends, nor a line break of Windows
  const ca = loadCaCertificates(options.ca, environment, texts);
  const explicitEndpoints = options.endpoint === undefined ? undefined : parseEndpoints(options.endpoint);
  if (options.profile !== undefined) {
    const profile = profiles.get(options.profile, texts);
    return { ...profile, endpoints: explicitEndpoints ?? profile.endpoints, ca: ca ?? profile.ca };
  }
  const currentName = profiles.current;
  const profile: Profile = currentName === undefined ? { endpoints: [] } : profiles.get(currentName, texts);
  const endpoints = fromEnvironment("DEPOSITO_ENDPOINTS");
  const clientId = fromEnvironment("DEPOSITO_CLIENT_ID") ?? profile.clientId;
  const secret = fromEnvironment("DEPOSITO_CLIENT_SECRET");
  // The profile's secret is that of its own client.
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
