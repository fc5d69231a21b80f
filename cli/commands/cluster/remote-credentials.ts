/** Reads a remote's credentials from AWS's variables. They are never arguments, which other users of the machine can read. */

import { CommandError } from "../../errors/command-error.ts";
import { textsFor } from "../../texts/texts.ts";

export interface RemoteCredentials {
  readonly accessKeyId: string;
  readonly secretAccessKey: string;
}

/** Spaces and line breaks around a value, as a file with CRLF leaves them, are dropped. */
function variable(environment: NodeJS.ProcessEnv, name: string): string | undefined {
  return environment[name]?.trim() || undefined;
}

/** @throws {CommandError} `usage` if a variable is missing, or the credentials are temporary */
export function readRemoteCredentials(environment: NodeJS.ProcessEnv): RemoteCredentials {
  const { remotes: texts } = textsFor(environment);
  const required = (name: string): string => {
    const value = variable(environment, name);
    if (value === undefined) throw new CommandError("usage", texts.notSet(name), texts.notSetHint);
    return value;
  };
  if (variable(environment, "AWS_SESSION_TOKEN") !== undefined)
    throw new CommandError("usage", texts.sessionToken, texts.sessionTokenHint);
  return { accessKeyId: required("AWS_ACCESS_KEY_ID"), secretAccessKey: required("AWS_SECRET_ACCESS_KEY") };
}

/** The region that the environment names, in the order of the aws command. */
export function readRegion(environment: NodeJS.ProcessEnv): string | undefined {
  return variable(environment, "AWS_REGION") ?? variable(environment, "AWS_DEFAULT_REGION");
}
