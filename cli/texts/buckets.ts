/** The texts about buckets, in both languages. */

import { spaceLabels } from "../../client/display/space.ts";

export const englishBuckets = {
  space: spaceLabels.en,
  removalCount: (folder: string, count: number, file?: string, isForever = false) =>
    `this ${isForever ? "permanently deletes" : "removes"} ${file === undefined ? "" : `the file ${file} and `}${count} ${count === 1 ? "file" : "files"} under ${folder}`,
  sizes: (current: string, earlier: string, uploads: string | undefined) =>
    `${current} in current files, ${earlier} in earlier versions${uploads ? `, ${uploads} in unfinished uploads` : ""}`,
  allNeedsBucket: "--all has figures only for a whole bucket, or for all files",
  withTrash: (time: string) => `keeps deleted and replaced files for ${time}`,
  noTrash: "no trash",
  besidesVersions: (trash: string, versions: string) => `${trash} (S3 versions: ${versions})`,
  besidesTrash: (versions: string, trash: string) => `${versions} (trash: ${trash})`,
  noTrashHint: (name: string) =>
    `Deleted and replaced files are gone at once. To keep them: deposito mb ${name} --trash`,
  invalidName: (name: string) =>
    `${name} cannot be a bucket's name, which has 3 to 63 lower-case letters, digits, dots and hyphens`,
  notEmptyHint: (folder: string) => `deposito rm --recursive --forever ${folder} deletes its files with their versions`,
  labels: { trash: "trash", keys: "keys", idleUploads: "idle uploads", quota: "quota", size: "size" },
  minioKeys: "minio: leading slashes are dropped",
  s3Keys: "s3: leading slashes are kept",
  abortedAfter: (time: string) => `aborted after ${time} without a part`,
  neverAborted: "never aborted",
  idleUploadsEnd: (time: string) =>
    `Unfinished uploads that have already been idle for ${time} are aborted too, and their parts are deleted.`,
  noQuota: "none",
  usedOfQuota: (size: string) => `, of which files and S3 versions use ${size}`,
  fileCount: (files: number) => (files === 1 ? "1 file" : `${files.toLocaleString("en")} files`),
  notInS3: "(not in S3)",
  rename: (folder: string, command: string) =>
    `${folder} is no valid bucket name, so S3 omits it. Rename it: ${command}`,
};

export const portugueseBuckets: typeof englishBuckets = {
  space: spaceLabels.pt,
  removalCount: (folder, count, file, isForever) =>
    `isto ${isForever ? "exclui permanentemente" : "remove"} ${file === undefined ? "" : `o arquivo ${file} e `}${count} ${count === 1 ? "arquivo" : "arquivos"} em ${folder}`,
  sizes: (current, earlier, uploads) =>
    `${current} em arquivos atuais, ${earlier} em versões anteriores${uploads ? `, ${uploads} em envios inacabados` : ""}`,
  allNeedsBucket: "--all só tem números para um bucket inteiro, ou para todos os arquivos",
  withTrash: (time) => `guarda arquivos excluídos e substituídos por ${time}`,
  noTrash: "sem lixeira",
  besidesVersions: (trash, versions) => `${trash} (versões do S3: ${versions})`,
  besidesTrash: (versions, trash) => `${versions} (lixeira: ${trash})`,
  noTrashHint: (name) =>
    `Arquivos excluídos e substituídos somem na hora. Para guardá-los: deposito mb ${name} --trash`,
  invalidName: (name) =>
    `${name} não pode ser o nome de um bucket, que tem de 3 a 63 letras minúsculas, dígitos, pontos e hifens`,
  notEmptyHint: (folder) => `deposito rm --recursive --forever ${folder} exclui seus arquivos com as versões`,
  labels: { trash: "lixeira", keys: "chaves", idleUploads: "envios parados", quota: "cota", size: "tamanho" },
  minioKeys: "minio: as barras iniciais são descartadas",
  s3Keys: "s3: as barras iniciais são mantidas",
  abortedAfter: (time) => `cancelados após ${time} sem uma parte`,
  neverAborted: "nunca são cancelados",
  idleUploadsEnd: (time) =>
    `Envios inacabados que já estão parados há ${time} também são cancelados, e suas partes são excluídas.`,
  noQuota: "nenhuma",
  usedOfQuota: (size: string) => `, dos quais arquivos e versões S3 usam ${size}`,
  fileCount: (files) => (files === 1 ? "1 arquivo" : `${files.toLocaleString("pt-BR")} arquivos`),
  notInS3: "(fora do S3)",
  rename: (folder, command) => `${folder} não é um nome de bucket válido, então o S3 a omite. Renomeie-a: ${command}`,
};
