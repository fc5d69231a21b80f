/** Runs the image as Docker Compose runs a service. The root file system is always read-only. */

import { chmodSync, chownSync, mkdtempSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { TestContext } from "node:test";
import { until } from "../../support/until.ts";
import { defaultPath, type Image } from "./image.ts";
import type { Network } from "./network.ts";
import { type Exit, type Mount, type Program, type Sandbox, startSandbox } from "./sandbox.ts";

/** The keys of a compose service that decide how its container starts. */
export interface Service extends Pick<Program, "groups" | "dropsCapabilities"> {
  /** As in Compose, an entry point also discards the image's command. */
  readonly entrypoint?: readonly string[] | undefined;
  readonly command?: readonly string[] | undefined;
  readonly environment?: Readonly<Record<string, string>>;
  readonly user?: string;
  /** Where the data volume is mounted. */
  readonly volume?: string;
  /**
   * Set if the volume is a folder of the host, to the folder's owner. Docker creates a missing one for root. A named
   * volume gets the owner that its path has in the image.
   */
  readonly hostFolderOwner?: number | undefined;
  readonly healthcheck?: readonly string[];
}

export interface NetworkHost {
  readonly network: Network;
  readonly name: string;
  /** The names of all containers of the network. */
  readonly names: readonly string[];
}

export interface ContainerOptions {
  /** The volumes of an earlier container. */
  readonly volumes?: readonly Mount[];
  readonly mounts?: readonly Mount[];
  /** Further names of the container, besides `minio`. */
  readonly aliases?: readonly string[];
  /** Its place in a network with other containers, whose names replace those above. */
  readonly host?: NetworkHost | undefined;
}

export interface Container extends Pick<Sandbox, "exited" | "output"> {
  readonly volumes: readonly Mount[];
  /** Runs a program with the container's user and environment. */
  exec(...argv: readonly string[]): Promise<Exit>;
  /** Runs a script as another service would: in the same network, but with only this environment. */
  job(script: string, environment?: Readonly<Record<string, string>>): Promise<Exit>;
  /** Resolves to the health check's output once it passes. @throws if the container exits first. */
  healthy(): Promise<string>;
  /** Like `docker stop`. */
  stop(): Promise<Exit>;
}

export function addressOf(names: NetworkHost["names"], name: string): string {
  return `172.18.0.${names.indexOf(name) + 2}`;
}

/** The container is killed when the test ends. */
export async function startContainer(
  t: TestContext,
  image: Image,
  service: Service,
  { volumes = createVolumes(image, service), mounts = [], aliases = [], host }: ContainerOptions = {},
): Promise<Container> {
  const { entrypoint, command, groups, dropsCapabilities, user = image.user } = service;
  const argv = [...(entrypoint ?? image.entrypoint), ...(command ?? (entrypoint === undefined ? image.command : []))];
  const HOME = { 0: "/root", 1000: "/home/deposito" }[Number.parseInt(user, 10)] ?? "/";
  const variables = { PATH: defaultPath, HOME, ...image.environment, ...service.environment };
  const program = { user, groups, dropsCapabilities, environment: variables };
  // Other services do not reach a container at 127.0.0.1, so its names have another address.
  const hosts = join(mkdtempSync(join(image.scratch, "etc-")), "hosts");
  const names = host?.names.map((name) => `${addressOf(host.names, name)} ${name}`) ?? [
    `127.0.0.2 ${["minio", ...aliases].join(" ")}`,
  ];
  writeFileSync(hosts, `127.0.0.1 localhost\n::1 localhost\n${names.join("\n")}\n`);
  const all = [...image.mounts, { source: hosts, target: "/etc/hosts" }, ...mounts, ...volumes];
  const setup = host?.network.connect(host.name, addressOf(host.names, host.name));
  const sandbox = await startSandbox({ ...program, argv, root: image.root, mounts: all, setup });
  t.after(async () => {
    sandbox.signal("SIGKILL");
    await sandbox.exited();
  });
  const exec = (...words: readonly string[]) => sandbox.exec({ ...program, argv: words });
  return {
    volumes,
    exited: () => sandbox.exited(),
    output: () => sandbox.output(),
    exec,
    job: (script, environment) =>
      sandbox.exec({ argv: ["sh", "-c", script], user: "0:0", environment: { PATH: defaultPath, ...environment } }),
    async healthy() {
      let output = "";
      const isHealthy = async () => {
        const result = await exec(...(service.healthcheck ?? image.healthcheck));
        output = result.output;
        return result.code === 0;
      };
      await until("the container is healthy", isHealthy, {
        details: () => `${output}\n${sandbox.output()}`,
        hasEnded: () => !sandbox.isRunning(),
        pollMs: 200,
        rethrows: true,
      });
      return output;
    },
    stop() {
      sandbox.signal("SIGTERM");
      return sandbox.exited();
    },
  };
}

/** The service's volume, after an anonymous one for each other VOLUME of the image. */
function createVolumes(image: Image, { volume, hostFolderOwner }: Service): readonly Mount[] {
  return [...new Set([...image.volumes, ...(volume === undefined ? [] : [volume])])].map((target) => {
    const source = mkdtempSync(join(image.scratch, "volume-"));
    const owner = target === volume ? hostFolderOwner : undefined;
    const inImage = owner === undefined ? statSync(join(image.root, target), { throwIfNoEntry: false }) : undefined;
    chownSync(source, inImage?.uid ?? owner ?? 0, inImage?.gid ?? owner ?? 0);
    chmodSync(source, inImage?.mode ?? 0o755);
    return { source, target, isWritable: true };
  });
}
