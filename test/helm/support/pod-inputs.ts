/** Makes a container's command, variables and mounts from its pod's spec, by the rules of Kubernetes. */

import assert from "node:assert/strict";
import { chmodSync, chownSync, existsSync, mkdirSync, mkdtempSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { defaultPath, type Image } from "../../image/support/image.ts";
import type { Mount, Program } from "../../image/support/sandbox.ts";
import type { Namespace } from "./control-plane.ts";
import type { Data, KubernetesObject, Pod, Projection, Volume } from "./objects.ts";

export async function programOf(namespace: Namespace, image: Image, { metadata, spec }: Pod): Promise<Program> {
  const [{ command, args, env = [] }] = spec.containers;
  const variables: Record<string, string> = {};
  const expand = (text: string) =>
    text.replaceAll(/\$\$|\$\((\w+)\)/g, (whole, name?: string) => (name ? (variables[name] ?? whole) : "$"));
  for (const { name, value = "", valueFrom } of env)
    variables[name] = valueFrom ? await namespace.readSecret(valueFrom.secretKeyRef) : expand(value);
  const { runAsUser, runAsGroup, fsGroup } = spec.securityContext;
  const ofEngine = { PATH: defaultPath, HOME: "/home/deposito", HOSTNAME: metadata.name };
  return {
    argv: [...(command ?? image.entrypoint), ...(args ?? (command ? [] : image.command))].map(expand),
    user: `${runAsUser}:${runAsGroup}`,
    groups: [fsGroup],
    dropsCapabilities: true,
    environment: { ...ofEngine, ...image.environment, ...variables },
  };
}

export function mountsOf(namespace: Namespace, image: Image, { spec }: Pod): Promise<readonly Mount[]> {
  return Array.fromAsync(spec.containers[0].volumeMounts ?? [], async ({ name, mountPath, readOnly }) => {
    const volume = spec.volumes.find((each) => each.name === name) ?? assert.fail(`there is no volume ${name}`);
    const claim = volume.persistentVolumeClaim?.claimName;
    const source = await (claim === undefined
      ? writeFiles(namespace, image, volume)
      : claimedFolder(namespace, image, claim, spec.securityContext.fsGroup));
    return { source, target: mountPath, isWritable: readOnly !== true };
  });
}

/** A new claim gets what looks like a new file system, also if it has the name of an earlier claim. */
async function claimedFolder(namespace: Namespace, image: Image, claim: string, group: number): Promise<string> {
  const { metadata } = await namespace.get<KubernetesObject>("persistentvolumeclaims", claim);
  const folder = join(image.scratch, `claim-${metadata.uid}`);
  if (existsSync(folder)) return folder;
  for (const path of [folder, join(folder, "lost+found")]) {
    mkdirSync(path);
    chownSync(path, 0, group);
    chmodSync(path, 0o2775);
  }
  return folder;
}

async function writeFiles(namespace: Namespace, image: Image, volume: Volume): Promise<string> {
  const folder = mkdtempSync(join(image.scratch, "files-"));
  chmodSync(folder, 0o755);
  const write = async (resource: "configmaps" | "secrets", { name, items }: Projection) => {
    const { data } = await namespace.get<Data>(resource, name);
    for (const { key, path } of items ?? Object.keys(data).map((each) => ({ key: each, path: each }))) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      const content = data[key] ?? assert.fail(`${name} has no key ${key}`);
      writeFileSync(join(folder, path), content, resource === "secrets" ? "base64" : "utf8");
    }
  };
  const own = { ...volume, secret: volume.secret && { ...volume.secret, name: volume.secret.secretName } };
  for (const { configMap, secret } of volume.projected?.sources ?? [own]) {
    if (configMap) await write("configmaps", configMap);
    if (secret) await write("secrets", secret);
  }
  return folder;
}
