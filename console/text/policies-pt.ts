/** Brazilian Portuguese UI strings for policies. Translates `policies-en.ts`. */

import type { policiesEn } from "./policies-en.ts";

export const policiesPt: typeof policiesEn = {
  title: "Políticas",
  help: "Uma política dá os mesmos direitos a vários usuários e grupos.",
  add: "Adicionar política",
  builtIn: "Predefinida",
  showBuiltIn: "Políticas predefinidas sem uso",
  ofBuckets: "Políticas de buckets",
  holders: "Anexada a",
  nobody: "ninguém",
  group: (name) => `grupo ${name}`,
  editPolicy: (name) => `Editar a política ${name}`,
  actionsFor: (name) => `Ações da política ${name}`,
  attach: "Anexar ou desanexar",
  attachPolicy: (name) => `Quem recebe a política ${name}?`,
  remove: (name) => `Remover a política ${name}?`,
  removeDetail: "Só é possível remover uma política que não está anexada a ninguém.",
  detail: "“Sem acesso” prevalece sobre qualquer outro direito do usuário.",
  translated:
    "Os direitos da tabela decidem o acesso no lugar deste texto. Depois de alterado, ele vale como está escrito.",
  taken: "Já existe uma política com este nome. Escolha outro nome.",
  changed: "A política foi alterada nesse meio-tempo. Feche esta janela e abra-a de novo.",

  asJson: "Editar como JSON",
  asFolders: "Editar como pastas",
  document: "Política em JSON",
  position: (line, column) => `Linha ${line}, coluna ${column}`,
  goToError: "Ir para o erro",

  bucketPolicy: "Política do bucket",
  ofBucket: (bucket) => `Política do bucket ${bucket}`,
  bucketDetail: "Ela pode valer para todos os usuários e para o público. Para remover a política, deixe o texto vazio.",
  example: "Começar com um exemplo",
  removeFromBucket: "Remover política",

  affects: (names) => `Afeta ${names}, incluindo as suas chaves.`,
  affectsAll: "Afeta todos os usuários e chaves.",
  affectsNobody: "Nenhum usuário ou grupo tem esta política.",
  namesNobody: "A política não cita nenhum usuário ou grupo.",
  staysPrivate: "Nada se torna público.",
  becomesPublic: "Esta alteração dá acesso a qualquer pessoa, sem login.",
  saveAndPublish: "Salvar e publicar",
  anyoneCan: {
    reads: "Qualquer pessoa pode ler",
    lists: "Qualquer pessoa pode listar",
    writes: "Qualquer pessoa pode gravar",
  },

  onlyNames: "sem acesso (os nomes ficam visíveis)",
  rulesAreDenied: "As regras e a publicação do bucket dessa pasta também são negadas.",
  denied: (actions) => `negado: ${actions}`,
  limited: (actions) => `limitado a alguns arquivos ou requisições: ${actions}`,
};
