/**
 * Prints all that a program can do with the built package, one line for each use. PackageApiIT keeps these lines.
 *
 * A change that breaks a program makes a line disappear. Other changes only add lines.
 */

import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import ts from "typescript";

const ROOT = new URL("../../", import.meta.url);
const { name: PACKAGE, exports: ENTRIES } = JSON.parse(readFileSync(new URL("package.json", ROOT), "utf8")) as {
  name: string;
  exports: Record<string, { default: string }>;
};
const pathOf = (file: string): string => fileURLToPath(new URL(file, ROOT));
const typesOf = (code: string): string => code.replace(/\.js$/, ".d.ts");
const files = Object.values(ENTRIES).map((it) => pathOf(typesOf(it.default)));
const program = ts.createProgram(files, { strict: true, module: ts.ModuleKind.NodeNext, target: ts.ScriptTarget.ESNext, types: [] });
const checker = program.getTypeChecker();
const lines = new Set<string>();

const isOurs = (it?: ts.Symbol): boolean => it?.declarations?.[0]?.getSourceFile().fileName.includes("/dist/src/") ?? false;
const isOptional = (it: ts.Symbol): boolean => (it.flags & ts.SymbolFlags.Optional) !== 0;
const isVisible = (it?: ts.Declaration): boolean => !it || !(ts.getCombinedModifierFlags(it) & ts.ModifierFlags.NonPublicAccessibilityModifier);
const resolved = (it: ts.Symbol): ts.Symbol => (it.flags & ts.SymbolFlags.Alias ? checker.getAliasedSymbol(it) : it);

function exportsOf(file: string): ts.Symbol[] {
  return checker.getExportsOfModule(checker.getSymbolAtLocation(program.getSourceFile(pathOf(file))!)!);
}

const exported = new Set(Object.values(ENTRIES).flatMap((it) => exportsOf(typesOf(it.default)).map(resolved)));

const isKnown = (it?: ts.Symbol): boolean => it !== undefined && (exported.has(it) || !isOurs(it));

/** Options are known by their fields, because a call may change to a type with more of them. */
const isOptions = (it: ts.Type): boolean => it.getProperties().length > 0 && it.getProperties().every((field) => isOurs(field) && isOptional(field));

/** Describes each alternative of a type: by its name if a program knows that, or else by its members. */
function describe(path: string, type: ts.Type, isGiven: boolean, outer: readonly ts.Type[]): void {
  for (const it of type.isUnion() ? type.types : [type]) {
    const named = isGiven && isOptions(it) ? undefined : [it.aliasSymbol, it.getSymbol()].find(isKnown);
    if (it.flags & ts.TypeFlags.TypeParameter) lines.add(`${path} | generic`);
    else if (it.flags & ts.TypeFlags.TemplateLiteral && outer.length > 0) lines.add(`${path} | Duration`);
    else if (!named && it.flags & (ts.TypeFlags.Object | ts.TypeFlags.Intersection) && !checker.isTupleType(it)) members(path, it, isGiven, outer);
    else lines.add(`${path} | ${named?.name ?? checker.typeToString(it)}`);
    if (named && isGiven) needs(path, it);
    if (named && !isOurs(named) && it.flags & ts.TypeFlags.Object) {
      const [content] = it.aliasTypeArguments ?? checker.getTypeArguments(it as ts.TypeReference);
      if (content) describe(`${path}<>`, content, isGiven, outer);
    }
  }
}

/** Names all fields that a caller must give, because one more would break it. */
function needs(path: string, type: ts.Type): void {
  const fields = type.getProperties().filter(isOurs);
  // The compiler's number of a symbol changes with every new export. The list has the one of release 0.4.
  const needed = fields.filter((it) => !isOptional(it)).map((it) => it.name.replace(/^(__@\w+)@\d+$/, "$1@143"));
  if (fields.length > 0 && !type.getSymbol()?.valueDeclaration) lines.add(`${path} | needs {${needed.sort().join(", ")}}`);
}

function members(path: string, type: ts.Type, isGiven: boolean, outer: readonly ts.Type[]): void {
  if (outer.includes(type)) return;
  const chain = [...outer, type];
  if (isGiven) needs(path, type);
  for (const it of type.getProperties().filter((member) => isOurs(member) && isVisible(member.valueDeclaration))) {
    const name = it.name.replace(/^__@(\w+)@\d+$/, "[$1]");
    if (!name.includes("#") && name !== "prototype") describe(`${path}.${name}`, checker.getTypeOfSymbol(it), isGiven, chain);
  }
  for (const it of type.getCallSignatures()) call(path, it, isGiven, chain);
  for (const it of type.getConstructSignatures()) if (isVisible(it.declaration)) call(`${path}.new`, it, isGiven, chain);
}

function call(path: string, signature: ts.Signature, isGiven: boolean, outer: readonly ts.Type[]): void {
  const parameters = signature.getParameters();
  const needed = parameters.filter((it) => !checker.isOptionalParameter(it.valueDeclaration as ts.ParameterDeclaration)).length;
  for (let count = needed; count <= parameters.length; count++) lines.add(`${path} | takes ${count}`);
  parameters.forEach((it, at) => describe(`${path}(${at + 1})`, checker.getTypeOfSymbol(it), !isGiven, outer));
  describe(`${path}()`, signature.getReturnType(), isGiven, outer);
}

for (const [entry, { default: code }] of Object.entries(ENTRIES)) {
  const values = (await import(new URL(code, ROOT).href)) as object;
  for (const it of exportsOf(typesOf(code))) {
    const symbol = resolved(it);
    lines.add(`${it.name} | ${it.name in values ? "value" : "type"} of ${PACKAGE}${entry.slice(1)}`);
    if (it.name in values) members(it.name, checker.getTypeOfSymbol(symbol), false, []);
    if (symbol.flags & ts.SymbolFlags.Type) {
      const type = checker.getDeclaredTypeOfSymbol(symbol);
      for (const base of type.getBaseTypes() ?? []) if (base.getSymbol()?.name !== "__type") lines.add(`${it.name} | is a ${base.getSymbol()?.name}`);
      if (type.isUnion()) describe(it.name, type, false, []);
      else members(it.name, type, false, []);
    }
  }
}
console.log([...lines].sort().join("\n"));
