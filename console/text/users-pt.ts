/** Brazilian Portuguese UI strings for users and their rights. Translates `users-en.ts`. */

import { portugueseReasons } from "../../client/display/access-answer.ts";
import type { usersEn } from "./users-en.ts";

export const usersPt: typeof usersEn = {
  title: "Usuários",
  help: "Um usuário entra com nome e senha, aqui e em programas S3, e trabalha nas pastas que você escolher.",
  none: "Ainda não há usuários.",
  add: "Adicionar usuário",
  addDetail: "Você pode alterar a senha e os direitos depois.",
  generate: "Gerar",
  passwordHelp: "Pelo menos 8 caracteres.",
  handOver: (name) => `Repasse isto a ${name}`,
  handOverDetail:
    "A senha não será exibida novamente. Em programas S3, o usuário é a chave de acesso e a senha é a chave secreta.",
  actionsFor: (name) => `Ações para ${name}`,
  save: "Salvar",

  rights: "Direitos",
  rightsHelp: "Uma pasta inclui suas subpastas. Digite / para todos os arquivos.",
  addFolder: "Adicionar pasta",
  removeRow: (position) => `Remover a linha ${position}`,
  noSuchBucket: (bucket) =>
    `Não existe um bucket chamado ${bucket}. O nome está certo? Se você continuar, a linha dele valerá para o que receber esse nome depois.`,
  editRights: "Editar direitos",
  rightsOf: (name) => `Direitos de ${name}`,
  editDetail: "As alterações valem imediatamente, inclusive nas sessões abertas do usuário.",
  noRights: "sem direitos",
  conflicts: {
    "denied-above": (folder) => `“Sem acesso” em ${folder} prevalece sobre esta linha. Remova uma das duas.`,
    "more-above": (folder) => `A linha de ${folder} já permite mais aqui. Só “sem acesso” retira direitos.`,
    "not-in-policy": "Um grupo ou uma política não pode ter este direito aqui. Escolha outro, ou dê-o a cada usuário.",
    "not-with-denial":
      "Uma chave não pode combinar este direito com “sem acesso”. Escolha outro, ou adicione um usuário.",
  },
  actions: {
    list: "listar",
    get: "baixar",
    add: "adicionar",
    put: "substituir",
    delete: "excluir",
    lock: "bloquear",
    bucket: "gerenciar buckets",
    configure: "definir regras e publicar",
  },
  policies: "Políticas anexadas",
  policiesHelp:
    "O que elas permitem se soma aos direitos acima. O que elas negam prevalece sobre eles. Nenhuma política torna alguém administrador, nem consoleAdmin: para isso, use o menu do usuário.",
  withPolicies: (names) => `Políticas anexadas: ${names}`,

  check: {
    open: "Verificar acesso",
    title: (name) => `O que ${name} pode fazer?`,
    help: "A resposta indica o direito ou a declaração que decide. Digite / para todos os arquivos.",
    other: "outra ação do S3",
    s3Action: "Nome no S3",
    action: "Ação",
    path: "Arquivo ou pasta",
    submit: "Verificar",
    answers: { allowed: "Permitido", refused: "Recusado", depends: "Depende" },
    reasons: portugueseReasons,
  },

  newPassword: "Nova senha",
  newPasswordOf: (name) => `Nova senha para ${name}`,
  newPasswordDetail:
    "A senha antiga e os links do usuário para arquivos avulsos deixam de funcionar imediatamente, e todas as suas sessões são encerradas. Suas chaves e seus links para pastas continuam funcionando.",
  publishedPassword: "Este usuário tem uma senha padrão pública e é recusado até que você defina outra.",
  gainsRights: "Com a nova senha, o usuário passa a ter estes direitos:",
  remove: (name) => `Remover o usuário ${name}?`,
  removeDetail:
    "As sessões do usuário são encerradas, e suas chaves e links compartilhados deixam de funcionar. Os arquivos permanecem.",
  signOut: "Encerrar todas as sessões",
  signOutUser: (name) => `Encerrar todas as sessões de ${name}?`,
  signOutDetail:
    "As sessões, as chaves temporárias e os links para arquivos avulsos terminam. Os links para pastas e as chaves criadas para programas continuam funcionando.",
  fromProvider: (issuer, subject) => `Entra por ${issuer} como ${subject}`,
  removePersonDetail:
    "As sessões, as chaves e os links compartilhados deixam de funcionar. Os arquivos permanecem. A pessoa pode entrar de novo pelo provedor: para impedir isso, desative-a em vez de removê-la.",

  yours: "Seus direitos",
  yoursHelp: "Um administrador pode alterar seus direitos.",
  noRightsTitle: "Você ainda não tem direitos",
  noRightsDetail: "Peça uma pasta à pessoa que adicionou você. Ela aparecerá aqui.",
};
