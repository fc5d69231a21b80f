/** Reads a list of peers, which is written as for MinIO: `http://store-{0...3}:9000/data{1...2}`. */

import { formatAddress } from "../../base/addresses.ts";
import type { Address } from "../../catalog/model/types.ts";
import type { ListedPeers, ListSecret } from "../../startup/node-context.ts";
import { expandDirectories } from "../disks/ellipsis.ts";
import { refusal } from "../refusal.ts";
import { type BindAddress, parseBindAddress, peerPortOffset } from "../settings/addresses.ts";
import { type RootKey, readSecretVariable } from "../settings/root-key.ts";
import type { Variables } from "../settings/variables.ts";

export interface ListedMachine extends Address {
  readonly peerPort: number;
  readonly directories: readonly string[];
}

export interface PeerList {
  /** Sorted by name, so that the order of the arguments does not matter. The first one founds the store. */
  readonly machines: readonly ListedMachine[];
  /** Undefined only in a list of one machine. */
  readonly secret: ListSecret | undefined;
}

interface OwnSettings {
  readonly s3: BindAddress;
  readonly peer: BindAddress | undefined;
  readonly hasTls: boolean;
  readonly rootKey: RootKey | undefined;
}

const minSecretLength = 16;
const urlPattern = /^(https?):\/\/([^/@]+)(\/.*)$/is;

function isUrl(operand: string): boolean {
  return /^["']?https?:\/\//i.test(operand);
}

/** `host:port`, as in the machine's URLs. */
export function nameOf(machine: ListedMachine): string {
  return formatAddress(machine);
}

export function peerAddressOf({ host, peerPort }: ListedMachine): Address {
  return { host, port: peerPort };
}

/** The list as the node of the machine `own` needs it. */
export function listedPeers(list: PeerList | undefined, own: Address): ListedPeers | undefined {
  if (list?.secret === undefined) return undefined;
  const machines = list.machines.map((machine) => ({ name: nameOf(machine), peer: peerAddressOf(machine) }));
  return { machines, own: formatAddress(own), secret: list.secret };
}

/** Returns undefined if the operands are directories. @throws {DepositoError} `config-invalid` */
export function readPeerList(
  operands: readonly string[],
  { s3, peer, hasTls, rootKey }: OwnSettings,
  variables: Variables,
): PeerList | undefined {
  const shared = readSecretVariable(variables, "DEPOSITO_JOIN_SECRET");
  if (!operands.some(isUrl)) {
    if (shared === undefined) return undefined;
    throw refusal("DEPOSITO_JOIN_SECRET is for a list of machines: give their URLs, or unset it");
  }
  const offset = peer === undefined ? peerPortOffset : peer.port - s3.port;
  const disks = operands.flatMap((url) => parseUrl(url, s3.port, hasTls));
  const machines = [...Map.groupBy(disks, formatAddress).values()]
    .map((own): ListedMachine => {
      const [{ host, port }] = own as [Address & { directories: readonly string[] }];
      return { host, port, peerPort: port + offset, directories: own.flatMap(({ directories }) => directories) };
    })
    .toSorted((one, other) => (nameOf(one) < nameOf(other) ? -1 : 1));
  const unusable = machines.find(({ peerPort }) => peerPort < 1 || peerPort > 65_535);
  if (unusable !== undefined)
    throw refusal(`the peer port of ${nameOf(unusable)} would be ${unusable.peerPort}: choose one with --peer-address`);
  if (!machines.some(({ port }) => port === s3.port))
    throw refusal(`no URL has this server's port, ${s3.port}: give --address the port of this machine's URL`);
  if (shared !== undefined && shared.length < minSecretLength)
    throw refusal(`DEPOSITO_JOIN_SECRET needs ${minSecretLength} characters or more: use \`openssl rand -hex 32\``);
  if (shared !== undefined) return { machines, secret: { text: JSON.stringify([shared]) } };
  if (rootKey === undefined && machines.length > 1)
    throw refusal(
      "machines that are listed together need the same root key, and there is no default: set " +
        "MINIO_ROOT_USER=admin and MINIO_ROOT_PASSWORD=A-LONG-PASSWORD on each of them, or their DEPOSITO_ forms",
    );
  return { machines, secret: rootKey && { text: JSON.stringify([rootKey.id, rootKey.secret]), rootKey } };
}

function parseUrl(
  url: string,
  defaultPort: number,
  hasTls: boolean,
): readonly (Address & Pick<ListedMachine, "directories">)[] {
  const [, scheme = "", authorities = "", path = "/"] = urlPattern.exec(url) ?? [];
  // The URL is not shown, because the part before an @ is a password.
  if (/^[^/]*\/\/[^/]*@/.test(url)) throw refusal("a URL of the list has a user in it: set the root key's variables");
  if (path === "/")
    throw refusal(`${url} is not the URL of a directory: write each argument like http://store-{1...3}:9000/data`);
  if ((scheme.toLowerCase() === "https") !== hasTls)
    throw refusal(
      hasTls
        ? `${url} says http, but this server has a certificate: write https`
        : `${url} says https, but this server has no certificate: add --certs-dir, or write http`,
    );
  const directories = expandDirectories([path]);
  return expandDirectories([authorities]).map((authority) => {
    const withPort = /:[^\]]*$/.test(authority) ? authority : `${authority}:${defaultPort}`;
    const { host, port } = parseBindAddress(withPort.toLowerCase(), `the address in ${url}`);
    if (host === undefined) throw refusal(`${url} has no host: write it like http://store-{1...3}:9000/data`);
    return { host, port, directories };
  });
}
