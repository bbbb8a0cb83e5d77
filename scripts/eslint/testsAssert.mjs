// An ESLint rule against tests without an assertion. It needs types, with which it follows a call into a helper of any file.
import ts from "typescript";

/** These show only that nothing has thrown, which every test shows. */
const emptyAssertions = ["doesNotThrow", "doesNotReject", "ifError"];

const isConstant = (node) =>
  ts.isLiteralExpression(node) ||
  [ts.SyntaxKind.TrueKeyword, ts.SyntaxKind.FalseKeyword, ts.SyntaxKind.NullKeyword].includes(node.kind);

const isDeclaredIn = (declaration, module) =>
  declaration?.getSourceFile().fileName.endsWith(`/@types/node/${module}.d.ts`) ?? false;

const isPromiseAll = (node) => ts.isCallExpression(node) && node.expression.getText() === "Promise.all";

/** Whether a call is made for its effect. A helper whose result is used prepares the test, even if it asserts on the way. */
function isResultUnused({ parent }) {
  const passesOn = [
    ts.isAwaitExpression,
    ts.isParenthesizedExpression,
    ts.isConditionalExpression,
    ts.isArrayLiteralExpression,
    isPromiseAll,
  ];
  if (passesOn.some((is) => is(parent))) return isResultUnused(parent);
  if (ts.isPropertyAccessExpression(parent)) return parent.name.text === "finally";
  return [ts.isExpressionStatement, ts.isVoidExpression, ts.isReturnStatement, ts.isArrowFunction].some((is) =>
    is(parent),
  );
}

/** Whether a function is only stored where it stands, as a local helper or a stub is. */
const isStored = (node) =>
  ts.isFunctionDeclaration(node) ||
  (ts.isFunctionLike(node) && (ts.isVariableDeclaration(node.parent) || ts.isBinaryExpression(node.parent)));

function createAnalysis(checker) {
  const declarationOf = (callee) => checker.getTypeAtLocation(callee).getCallSignatures()[0]?.declaration;

  /** Returns the function that an expression stands for, unless it is the code under test. */
  function helperOf(expression) {
    const declaration = declarationOf(expression);
    return declaration?.body && !declaration.getSourceFile().fileName.includes("/provider/src/")
      ? declaration
      : undefined;
  }

  /** Recognises `test`, `it` and `t.test` under any name, also with `.skip`, `.only` and `.todo`. */
  function isTest(node) {
    if (!ts.isCallExpression(node)) return false;
    const declaration = declarationOf(node.expression);
    if (!isDeclaredIn(declaration, "test")) return false;
    const isVariant = ["skip", "only", "todo"].includes(declaration.name?.text) && ts.isModuleBlock(declaration.parent);
    return ["test", "it"].includes((isVariant ? declaration.parent.parent : declaration).name?.text);
  }

  function isAssertion(call) {
    const declaration = declarationOf(call.expression);
    if (!isDeclaredIn(declaration, "assert")) return false;
    const name = declaration.name?.text ?? "ok";
    // In `found ?? assert.fail()`, the call only narrows a type.
    if (name === "fail") return !ts.isBinaryExpression(call.parent);
    return !emptyAssertions.includes(name) && !call.arguments.slice(0, name === "ok" ? 1 : 2).every(isConstant);
  }

  /** A subtest counts as an assertion of its parent, because it is checked itself. */
  function asserts(node, visited = new Set()) {
    const helperAsserts = (expression) => {
      const helper = helperOf(expression);
      if (!helper || visited.has(helper)) return false;
      visited.add(helper);
      return asserts(helper.body, visited);
    };
    if (isStored(node)) return false;
    if (ts.isCallExpression(node)) {
      if (isAssertion(node) || isTest(node)) return true;
      if (isResultUnused(node) && [node.expression, ...node.arguments.filter(ts.isIdentifier)].some(helperAsserts))
        return true;
    }
    return ts.forEachChild(node, (child) => asserts(child, visited)) ?? false;
  }

  const bodyAsserts = (body) => asserts(ts.isFunctionLike(body) ? body.body : (helperOf(body)?.body ?? body));

  /** Returns the parameter of a named function that a test runs as its body, as in `step(title, work)`. */
  function delegatedParameter(body) {
    const find = (node) => {
      const isRun = node === body || (node.parent.expression === node && ts.isCallExpression(node.parent));
      if (!ts.isIdentifier(node) || !isRun || (node !== body && !isResultUnused(node.parent)))
        return ts.forEachChild(node, find);
      const declaration = checker.getSymbolAtLocation(node)?.valueDeclaration;
      const isParameter = declaration && ts.isParameter(declaration) && isStored(declaration.parent);
      return isParameter && declaration.pos < body.pos ? declaration : undefined;
    };
    return find(body);
  }

  /** Returns the body of the test that a call declares, directly or through a function such as `step`. */
  function bodyOf(call) {
    if (isTest(call)) return call.arguments.at(-1);
    const helper = helperOf(call.expression);
    const find = (node) => {
      if (!isTest(node)) return ts.forEachChild(node, find);
      const body = node.arguments.at(-1);
      const index = helper.parameters.indexOf(delegatedParameter(body));
      return index < 0 || bodyAsserts(body) ? undefined : call.arguments[index];
    };
    return helper && find(helper.body);
  }

  return function lacksAssertion(call) {
    const body = bodyOf(call);
    return body !== undefined && !bodyAsserts(body) && !delegatedParameter(body);
  };
}

export const testsAssert = {
  meta: {
    type: "problem",
    messages: { missing: "This test has no assertion. Assert the result or the state that its title promises." },
  },
  create(context) {
    const { program, esTreeNodeToTSNodeMap } = context.sourceCode.parserServices;
    const lacksAssertion = createAnalysis(program.getTypeChecker());
    return {
      "CallExpression[arguments.length>1]"(node) {
        if (lacksAssertion(esTreeNodeToTSNodeMap.get(node)))
          context.report({ node: node.callee, messageId: "missing" });
      },
    };
  },
};
