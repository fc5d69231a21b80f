/** The texts of what runs out or wears out: disks, quotas and access keys. */

import { sizeText } from "../sizes.ts";

type Fill = { readonly node: string; readonly percent: number };
type Refused = { readonly nodes: readonly string[]; readonly sizeBytes?: number };
type Tally = { readonly count: number; readonly last: string };
type Quota = {
  readonly client: string;
  readonly bucket?: string;
  readonly quotaBytes: number;
  readonly usedBytes: number;
};
type Key = { readonly key: string; readonly ends: string };

const quotaUse = ({ client, bucket, usedBytes, quotaBytes }: Quota) =>
  `The ${bucket === undefined ? `client ${client}` : `bucket ${bucket}`} uses ${sizeText(usedBytes, "en")} of its quota of ${sizeText(quotaBytes, "en")}`;
const quotaUsePt = ({ client, bucket, usedBytes, quotaBytes }: Quota) =>
  `O ${bucket === undefined ? `cliente ${client}` : `bucket ${bucket}`} usa ${sizeText(usedBytes, "pt")} da sua cota de ${sizeText(quotaBytes, "pt")}`;

const en = {
  problems: {
    "uploads-refused": ({ nodes, sizeBytes = 0 }: Refused) =>
      `Applications cannot store files${sizeBytes > 0 ? ` of ${sizeText(sizeBytes, "en")}` : ""}: too little disk space is left on ${nodes.join(", ")}.`,
    "disk-filling": ({ node, percent, roomBytes }: Fill & { readonly roomBytes: number }) =>
      `The disk of ${node} is ${percent} % full, and has ${sizeText(roomBytes, "en")} left above its reserve.`,
    "inodes-low": ({ node, percent }: Fill) =>
      `The disk of ${node} has used ${percent} % of its inodes. Without inodes it counts as full, even with free space.`,
    "trash-evicted": ({ count, last }: Tally) =>
      `A full disk or quota has evicted versions from the trash before their time: ${count}, most recently on ${last.slice(0, 10)}.`,
    "disk-damages-files": ({ node, count, last }: Tally & { readonly node: string }) =>
      `The disk of ${node} has damaged or lost ${count === 1 ? "1 replica" : `${count} replicas`}, most recently on ${last.slice(0, 10)}. It may be failing.`,
    "quota-full": (quota: Quota) => `${quotaUse(quota)}, so uploads are refused.`,
    "quota-too-small": (quota: Quota & { readonly sizeBytes: number }) =>
      `An upload of ${sizeText(quota.sizeBytes, "en")} was too large, and was refused. ${quotaUse(quota)}, so smaller files still fit.`,
    "quota-filling": (quota: Quota) => `${quotaUse(quota)}.`,
    "key-expiring": ({ key, ends }: Key) => `The access key ${key} is in use, and expires on ${ends.slice(0, 10)}.`,
    "key-expired": ({ key, ends }: Key) =>
      `The access key ${key} expired on ${ends.slice(0, 10)}, so its programs are refused.`,
  },
  steps: {
    "purge-versions": () =>
      "Delete the earlier versions in all buckets of all clients, so that applications may use the disk's reserve. Each client must do that for itself. In the console, open Buckets and choose Free space.",
    "free-inodes": () => "Delete other programs' small files from that disk, or enlarge it. `df -i` counts the inodes.",
    "prevent-eviction": () =>
      "Free up space, raise the client's quota, or shorten the trash's period. This problem ends 7 days after the last eviction.",
    "check-damaging-disk": () =>
      "Check the disk with smartctl and dmesg, and replace it if it has errors. This problem ends 7 days after the last damage.",
    "raise-quota": () => "Raise the quota.",
    "delete-files": () =>
      "Delete files, and then their earlier versions: in the console, open Buckets and choose Free space.",
    "replace-access-key": () => "Give its programs a new key, and then remove this one.",
  },
};

const pt: typeof en = {
  problems: {
    "uploads-refused": ({ nodes, sizeBytes = 0 }) =>
      `Os aplicativos não conseguem gravar arquivos${sizeBytes > 0 ? ` de ${sizeText(sizeBytes, "pt")}` : ""}: resta pouco espaço em disco em ${nodes.join(", ")}.`,
    "disk-filling": ({ node, percent, roomBytes }) =>
      `O disco de ${node} está ${percent} % cheio, e tem ${sizeText(roomBytes, "pt")} livres além da reserva.`,
    "inodes-low": ({ node, percent }) =>
      `O disco de ${node} já usou ${percent} % dos seus inodes. Sem inodes ele conta como cheio, mesmo com espaço livre.`,
    "trash-evicted": ({ count, last }) =>
      `A falta de espaço em disco ou de cota removeu versões da lixeira antes do prazo: ${count}, pela última vez em ${last.slice(0, 10)}.`,
    "disk-damages-files": ({ node, count, last }) =>
      `O disco de ${node} danificou ou perdeu ${count === 1 ? "1 réplica" : `${count} réplicas`}, pela última vez em ${last.slice(0, 10)}. Ele pode estar falhando.`,
    "quota-full": (quota) => `${quotaUsePt(quota)}, então os envios são recusados.`,
    "quota-too-small": (quota) =>
      `Um envio de ${sizeText(quota.sizeBytes, "pt")} era grande demais, e foi recusado. ${quotaUsePt(quota)}, então arquivos menores ainda cabem.`,
    "quota-filling": (quota) => `${quotaUsePt(quota)}.`,
    "key-expiring": ({ key, ends }) => `A chave de acesso ${key} está em uso, e expira em ${ends.slice(0, 10)}.`,
    "key-expired": ({ key, ends }) =>
      `A chave de acesso ${key} expirou em ${ends.slice(0, 10)}, então os seus programas são recusados.`,
  },
  steps: {
    "purge-versions": () =>
      "Apague as versões anteriores em todos os buckets de todos os clientes, para que os aplicativos possam usar a reserva do disco. Cada cliente deve fazer isso por si. No console, abra Buckets e escolha Liberar espaço.",
    "free-inodes": () =>
      "Apague desse disco os arquivos pequenos de outros programas, ou aumente-o. `df -i` conta os inodes.",
    "prevent-eviction": () =>
      "Libere espaço, aumente a cota do cliente, ou encurte o prazo da lixeira. Este problema termina 7 dias após a última remoção.",
    "check-damaging-disk": () =>
      "Verifique o disco com smartctl e dmesg, e troque-o se tiver erros. Este problema termina 7 dias após o último dano.",
    "raise-quota": () => "Aumente a cota.",
    "delete-files": () =>
      "Apague arquivos, e depois as versões anteriores deles: no console, abra Buckets e escolha Liberar espaço.",
    "replace-access-key": () => "Dê uma nova chave aos programas dela, e depois remova esta.",
  },
};

export const spaceTexts = { en, pt };
