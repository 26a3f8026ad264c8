// Plugins of bundle.mjs that write the same program in forms which V8 runs faster.
// docs/internals/processes.md#the-code-of-a-node says what they change, and what that is worth.
import { isBuiltin } from 'node:module';
import { relative } from 'node:path';
import { parseAst } from 'rolldown/parseAst';
import { Visitor } from 'rolldown/utils';

/**
 * Turns private members into ordinary ones: V8 reads `this.#x` as `this[symbol]`, and checks the
 * class before each private method.
 *
 * @param packages the directory of our own; others' code may rely on what is private
 */
export function plainMembers(packages) {
  const isOurs = (module) => /^[a-z-]+[\\/]dist[\\/]/.test(relative(packages, module));
  return {
    name: 'plain members',
    transform: (code, module) => (isOurs(module) ? withPlainMembers(code) : null),
  };
}

/** Lets V8 take top-level classes, and what a chunk exports, for constants. */
export const CONSTANT_BINDINGS = { name: 'constant bindings', renderChunk: withConstantBindings };

/** An `import` of one of Node.js's modules reads all its exports, and so loads what is never used. */
export const FETCHED_BUILTINS = { name: 'fetched builtins', renderChunk: withFetchedBuiltins };

/** `#x` becomes `$x`; in a class that extends another it is `$x$Class`, since both may have one. */
export function withPlainMembers(code) {
  const classes = [];
  const edits = [];
  const enter = (node) => classes.push(plainNamesOf(node));
  const leave = () => classes.pop();
  new Visitor({
    ClassDeclaration: enter,
    ClassExpression: enter,
    'ClassDeclaration:exit': leave,
    'ClassExpression:exit': leave,
    BinaryExpression({ left }) {
      if (left.type === 'PrivateIdentifier')
        throw new Error(`"#${left.name} in" has no plain form`);
    },
    PrivateIdentifier({ name, start, end }) {
      edits.push({ start, end, text: classes.findLast((names) => names.has(name)).get(name) });
    },
  }).visit(parseAst(code));
  return edited(code, edits);
}

function plainNamesOf({ id, superClass, body }) {
  const keys = body.body.filter(({ key }) => key?.type === 'PrivateIdentifier');
  if (superClass !== null && id === null && keys.length > 0) {
    throw new Error('a subclass with private members needs a name');
  }
  const suffix = superClass === null ? '' : `$${id?.name}`;
  return new Map(keys.map(({ key: { name } }) => [name, `$${name}${suffix}`]));
}

/**
 * The bundler writes a class as `var X = class`, and V8 reads a variable anew at each use, as it
 * does whatever is exported. So classes become `const`, and a copy of each constant is exported.
 */
export function withConstantBindings(code) {
  const { body } = parseAst(code);
  const classes = body.filter(isClass);
  const constants = new Set([...classes, ...body.filter(isConstant)].flatMap(namesOf));
  const exports = body.filter(({ type, source }) => type === 'ExportNamedDeclaration' && !source);
  return edited(code, [
    ...classes.map(({ start }) => ({ start, end: start + 'var'.length, text: 'const' })),
    ...exports.flatMap((statement) => copiesFor(statement, constants)),
  ]);
}

const isClass = ({ kind, declarations }) =>
  kind === 'var' && declarations.every(({ init }) => init?.type === 'ClassExpression');
/** Not functions: a chunk that imports this one in a circle may call them before it has run. */
const isConstant = ({ kind }) => kind === 'const';
const namesOf = ({ declarations }) => declarations.map(({ id }) => id.name);

function copiesFor({ start, specifiers }, constants) {
  const copied = specifiers.filter(({ local }) => constants.has(local.name));
  const names = new Set(copied.map(({ local }) => local.name));
  const copies = [...names].map((name) => `const ${name}$exported = ${name};\n`);
  return [{ start, end: start, text: copies.join('') }, ...copied.map(exportOfCopy)];
}

function exportOfCopy({ start, end, local, exported }) {
  return { start, end, text: `${local.name}$exported as ${exported.name}` };
}

/** `import { x } from 'node:y'` becomes `const x = process.getBuiltinModule('node:y').x`. */
export function withFetchedBuiltins(code) {
  const imports = parseAst(code).body.filter(
    ({ type, source }) => type === 'ImportDeclaration' && isBuiltin(source.value),
  );
  return edited(code, imports.map(fetchFor));
}

function fetchFor({ start, end, source, specifiers }) {
  const module = `process.getBuiltinModule(${source.raw})`;
  const lines = specifiers.map(({ type, local, imported }) => {
    if (type === 'ImportNamespaceSpecifier') throw new Error(`import ${source.raw} by names`);
    const isWhole = imported === undefined || imported.name === 'default';
    return `const ${local.name} = ${isWhole ? module : `${module}.${imported.name}`};`;
  });
  return { start, end, text: lines.join('\n') };
}

function edited(code, edits) {
  let result = '';
  let at = 0;
  for (const { start, end, text } of edits.toSorted((a, b) => a.start - b.start)) {
    result += code.slice(at, start) + text;
    at = end;
  }
  return result + code.slice(at);
}
