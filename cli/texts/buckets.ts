/** The texts about buckets, in both languages. */

export const englishBuckets = {
  withTrash: (time: string) => `keeps deleted and replaced files for ${time}`,
  noTrash: "no trash",
  besidesVersions: (trash: string, versions: string) => `${trash} (S3 versions: ${versions})`,
  besidesTrash: (versions: string, trash: string) => `${versions} (trash: ${trash})`,
  noTrashHint: (name: string) =>
    `Deleted and replaced files are gone at once. To keep them: deposito mb ${name} --trash`,
  invalidName: (name: string) =>
    `${name} cannot be a bucket's name, which has 3 to 63 lower-case letters, digits, dots and hyphens`,
  notEmptyHint: (folder: string) => `deposito rm --recursive --forever ${folder} deletes its files with their versions`,
  notInS3: "(not in S3)",
  rename: (folder: string, command: string) =>
    `${folder} is no valid bucket name, so S3 omits it. Rename it: ${command}`,
};

export const portugueseBuckets: typeof englishBuckets = {
  withTrash: (time) => `guarda arquivos apagados e substituídos por ${time}`,
  noTrash: "sem lixeira",
  besidesVersions: (trash, versions) => `${trash} (versões do S3: ${versions})`,
  besidesTrash: (versions, trash) => `${versions} (lixeira: ${trash})`,
  noTrashHint: (name) => `Arquivos apagados e substituídos somem na hora. Para guardá-los: deposito mb ${name} --trash`,
  invalidName: (name) =>
    `${name} não pode ser o nome de um bucket, que tem de 3 a 63 letras minúsculas, dígitos, pontos e hifens`,
  notEmptyHint: (folder) => `deposito rm --recursive --forever ${folder} apaga seus arquivos com as versões`,
  notInS3: "(fora do S3)",
  rename: (folder, command) => `${folder} não é um nome de bucket válido, então o S3 a omite. Renomeie-a: ${command}`,
};
