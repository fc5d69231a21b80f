/** The texts of `deposito share` for folders, in both languages. */

export const englishFolderLinks = {
  kinds: { view: "view", upload: "upload" },
  viewUntil: (folder: string, time: string) =>
    `Anyone with this link can see and download the files in ${folder} until ${time}.`,
  uploadUntil: (folder: string, time: string, limit: string) =>
    `Anyone with this link can add up to ${limit} to ${folder} until ${time}. Guests see no files.`,
  shownOnce: (id: string) => `The link is shown only this once. To end it: deposito share --end ${id}`,
  onlyThisMachine:
    "This address works only on this machine. For other people, put in the server's name, or set DEPOSITO_CONSOLE_URL on the server.",
  received: (received: string, limit: string) => `${received} of ${limit}`,
  none: "There are no links to folders. To make one: deposito share FOLDER/",
  noneIn: (folder: string) => `There are no links to ${folder}.`,
  filesNotListed: "Links to single files are not listed. deposito share --end-all ends yours, and your folder links.",
  ended: (id: string) => `ended  ${id}`,
  isFolderHint: (folder: string) => `deposito share ${folder} makes a link to the whole folder`,
  noSuchFolder: (folder: string) => `the folder ${folder} does not exist`,
  noSuchFolderHint: "deposito ls shows the folders",
  noSuchBucket: (bucket: string) => `the bucket ${bucket} does not exist`,
  noSuchBucketHint: (bucket: string) => `check the name, or create it: deposito mb ${bucket}`,
  allFiles: "a link cannot cover all files",
  allFilesHint: "name a folder: deposito share photos/",
  tooLongForFile: (days: number) => `--expires can be at most ${days}d for a single file`,
  tooLongForFileHint: "a link to a folder, whose name ends with /, can last longer",
  notFolderLink: "that is neither the id nor the URL of a link to a folder",
  notFolderLinkHint: "deposito share --list shows the ids. Links to single files end only together, with --end-all",
};

export const portugueseFolderLinks: typeof englishFolderLinks = {
  kinds: { view: "leitura", upload: "envio" },
  viewUntil: (folder, time) => `Qualquer pessoa com este link pode ver e baixar os arquivos de ${folder} até ${time}.`,
  uploadUntil: (folder, time, limit) =>
    `Qualquer pessoa com este link pode enviar até ${limit} para ${folder} até ${time}. Os convidados não veem nenhum arquivo.`,
  shownOnce: (id) => `O link é mostrado só desta vez. Para revogá-lo: deposito share --end ${id}`,
  onlyThisMachine:
    "Este endereço só funciona nesta máquina. Para outras pessoas, troque-o pelo nome do servidor, ou defina DEPOSITO_CONSOLE_URL no servidor.",
  received: (received, limit) => `${received} de ${limit}`,
  none: "Não há links para pastas. Para criar um: deposito share PASTA/",
  noneIn: (folder) => `Não há links para ${folder}.`,
  filesNotListed:
    "Links para arquivos avulsos não são listados. deposito share --end-all revoga os seus, e os seus links para pastas.",
  ended: (id) => `revogado  ${id}`,
  isFolderHint: (folder) => `deposito share ${folder} cria um link para a pasta inteira`,
  noSuchFolder: (folder) => `a pasta ${folder} não existe`,
  noSuchFolderHint: "deposito ls mostra as pastas",
  noSuchBucket: (bucket) => `o bucket ${bucket} não existe`,
  noSuchBucketHint: (bucket) => `confira o nome, ou crie-o: deposito mb ${bucket}`,
  allFiles: "um link não pode abranger todos os arquivos",
  allFilesHint: "indique uma pasta: deposito share fotos/",
  tooLongForFile: (days) => `--expires pode ser no máximo ${days}d para um arquivo avulso`,
  tooLongForFileHint: "um link para uma pasta, cujo nome termina com /, pode durar mais",
  notFolderLink: "isso não é o id nem a URL de um link para uma pasta",
  notFolderLinkHint:
    "deposito share --list mostra os ids. Links para arquivos avulsos só são revogados todos juntos, com --end-all",
};
