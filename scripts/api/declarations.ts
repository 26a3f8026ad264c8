// Reads what a module exports from its declaration files, with the compiler's API.
import { SyntaxKind, type Node } from 'typescript/ast';
import { SymbolFlags, type Project, type Symbol as Named } from 'typescript/sync';

/** A declaration without its body, and its doc comment. */
export interface Described {
  readonly signature: string;
  readonly comment: string;
}

export interface Member extends Described {
  /** The ID of the type that declares it, which differs for an inherited member. */
  readonly ownerId: number | undefined;
  /** Our own types in its signature. */
  readonly uses: readonly Named[];
}

export interface Entry {
  readonly id: number;
  readonly name: string;
  readonly kind: 'function' | 'class' | 'constant' | 'type';
  /** Several for an overloaded function. */
  readonly heads: readonly Described[];
  readonly members: readonly Member[];
  readonly uses: readonly Named[];
}

const DOC_COMMENT = /\/\*\*([^]*?)\*\//g;
const HAS_BODY = SymbolFlags.Class | SymbolFlags.Interface;

/** The declarations in this repository. Those of Node.js and other libraries are left out. */
const nodesOf = (symbol: Named): readonly Node[] =>
  symbol.declarations
    .filter(({ path }) => !path.includes('/node_modules/') && !path.includes(':///'))
    .flatMap((handle) => handle.resolve() ?? []);

function childrenOf(node: Node): readonly Node[] {
  const children: Node[] = [];
  node.forEachChild((child) => void children.push(child));
  return children;
}

function commentIn(trivia: string): string {
  const text = [...trivia.matchAll(DOC_COMMENT)].at(-1)?.[1] ?? '';
  return text.replaceAll(/^[ \t]*\* ?/gm, '').trim();
}

/** One line, without the words that tell a caller nothing. */
const compact = (code: string): string =>
  code
    .replaceAll(DOC_COMMENT, '')
    .replaceAll(/\s+/g, ' ')
    .replaceAll(/^(?:export |declare )+|import\([^)]*\)\.|readonly (?=[\w[]+\??:|\w+ =)/g, '')
    .replaceAll(/;(?= }|$)/g, '')
    .replace(/^get (\w+)\(\)/, '$1')
    .replace(/^(\w+\?: .*) \| undefined$/, '$1')
    .trim();

function describe(node: Node): Described {
  const whole = node.kind === SyntaxKind.VariableDeclaration ? node.parent.parent : node;
  const { text } = whole.getSourceFile();
  const body = (whole as { readonly members?: { readonly pos: number } }).members;
  return {
    signature: compact(text.slice(whole.getStart(), body === undefined ? whole.end : body.pos - 1)),
    comment: commentIn(text.slice(whole.pos, whole.getStart())),
  };
}

const isPublic = ({ signature, comment }: Described): boolean =>
  !/^(?:#|private |protected )/.test(signature) && !comment.includes('@internal');

function kindOf({ flags }: Named): Entry['kind'] {
  if (flags & SymbolFlags.Function) return 'function';
  if (flags & SymbolFlags.Class) return 'class';
  return flags & SymbolFlags.Variable ? 'constant' : 'type';
}

export class Declarations {
  readonly #project: Project;

  constructor(project: Project) {
    this.#project = project;
  }

  /** The public exports of a declaration file. */
  exportsOf(file: string): readonly Entry[] {
    const { checker, program } = this.#project;
    const source = program.getSourceFile(file);
    const module = source && checker.getSymbolAtLocation(source);
    if (module === undefined) throw new Error(`${file} is missing: run "npm run build"`);
    // `export type` hides a class's constructor.
    const values = checker.getPropertiesOfType(checker.getTypeOfSymbol(module));
    return checker.getExportsOfModule(module).flatMap((exported) => {
      const symbol = this.#resolve(exported);
      const entry = this.entryOf(symbol);
      if (entry === undefined) return [];
      const isValue = values.some(({ name }) => name === exported.name);
      const statics = isValue ? this.#staticsOf(symbol) : [];
      return { ...entry, name: exported.name, members: [...statics, ...entry.members] };
    });
  }

  /** Returns undefined for a symbol that is internal or another library's. */
  entryOf(symbol: Named): Entry | undefined {
    const nodes = nodesOf(symbol);
    const heads = nodes.map(describe).filter(isPublic);
    if (heads.length === 0) return undefined;
    const { id, name, flags } = symbol;
    const uses = nodes.flatMap((node) =>
      flags & HAS_BODY ? this.#typeArgumentsOfBases(node) : this.#usesOf(node),
    );
    const members = flags & HAS_BODY ? this.#propertiesOf(symbol) : nodes.flatMap(commentedParts);
    return { id, name, kind: kindOf(symbol), heads, members, uses };
  }

  #resolve(symbol: Named): Named {
    return symbol.flags & SymbolFlags.Alias
      ? this.#project.checker.getAliasedSymbol(symbol)
      : symbol;
  }

  #propertiesOf(symbol: Named): readonly Member[] {
    const { checker } = this.#project;
    return checker
      .getPropertiesOfType(checker.getDeclaredTypeOfSymbol(symbol))
      .flatMap((property) => nodesOf(property).map((node) => this.#memberOf(node)))
      .filter(isPublic);
  }

  #staticsOf(symbol: Named): readonly Member[] {
    return nodesOf(symbol)
      .flatMap(childrenOf)
      .filter((node) => /^(?:constructor\(|static )/.test(node.getText()))
      .map((node) => this.#memberOf(node))
      .filter(isPublic);
  }

  #memberOf(node: Node): Member {
    const owner = (node.parent as { readonly name?: Node }).name;
    const ownerId = owner && this.#project.checker.getSymbolAtLocation(owner)?.id;
    return { ...describe(node), ownerId, uses: this.#usesOf(node) };
  }

  /** Finds the events in `extends EventEmitter<Events>`. */
  #typeArgumentsOfBases(node: Node): readonly Named[] {
    return childrenOf(node)
      .filter((child) => /^extends \w*Emitter</.test(child.getText()))
      .flatMap((clause) => this.#usesOf(clause));
  }

  #usesOf(node: Node): readonly Named[] {
    const children = childrenOf(node);
    const inner = children.flatMap((child) => this.#usesOf(child));
    if (node.kind !== SyntaxKind.TypeReference) return inner;
    // It names its few members; the whole type may lead deep into the internals.
    if (node.getText().startsWith('Pick<')) return [];
    const found = this.#project.checker.getSymbolAtLocation(children[0]!);
    if (found === undefined || found.flags & SymbolFlags.TypeParameter) return inner;
    return [this.#resolve(found), ...inner];
  }
}

/** The fields and alternatives of a type alias that have their own comment. */
function commentedParts(node: Node): readonly Member[] {
  const { text } = node.getSourceFile();
  return childrenOf(node).flatMap((child, i, children) => {
    const isPart = node.kind === SyntaxKind.UnionType || node.kind === SyntaxKind.TypeLiteral;
    // An alternative's comment precedes its `|`.
    const comment = commentIn(text.slice(children[i - 1]?.end ?? node.pos, child.getStart()));
    if (!isPart || comment === '') return commentedParts(child);
    return { signature: compact(child.getText()), comment, ownerId: undefined, uses: [] };
  });
}
