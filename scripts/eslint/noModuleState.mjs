// An ESLint rule against mutable state at the top level of a module. State belongs to a Deployment or a ClusterSession.

/** Constructors whose instances do not change after they are made. */
const immutableClasses = /Error$|^RegExp$|^URL$/;

/** Factories that return an object with state. */
const statefulFactories = /^create(Pool|Memo)$/;

/** A Map or Set that is made with its contents is a lookup table. */
const isTable = (node) => ["Map", "Set"].includes(node.callee.name) && node.arguments.length > 0;

function createsState(node) {
  switch (node?.type) {
    case "TSAsExpression":
    case "TSSatisfiesExpression":
      return createsState(node.expression);
    case "NewExpression":
      return !immutableClasses.test(node.callee.name ?? "") && !isTable(node);
    case "CallExpression":
      return statefulFactories.test(node.callee.name ?? "");
    case "ObjectExpression":
      return node.properties.some(({ value }) => createsState(value));
    default:
      return false;
  }
}

export const noModuleState = {
  meta: {
    type: "problem",
    messages: {
      state: "Module-level state: pass it as a parameter, or keep it in the Deployment or the ClusterSession.",
    },
  },
  create(context) {
    const report = (node) => context.report({ node, messageId: "state" });
    const mutators = /^(push|unshift|splice|pop|shift|set|add|delete|clear)$/;

    /** Whether code assigns to a property of the variable, or calls a method that changes it. */
    const isMutated = (variable) =>
      variable.references.some(({ identifier: { parent: member }, identifier }) => {
        if (member.type !== "MemberExpression" || member.object !== identifier) return false;
        const use = member.parent;
        return (
          (use.type === "AssignmentExpression" && use.left === member) ||
          use.type === "UpdateExpression" ||
          (use.type === "CallExpression" && use.callee === member && mutators.test(member.property.name ?? ""))
        );
      });

    function checkDeclaration(declaration) {
      for (const declarator of declaration.declarations) {
        const variables = context.sourceCode.getDeclaredVariables(declarator);
        if (declaration.kind !== "const" || createsState(declarator.init) || variables.some(isMutated))
          report(declarator);
      }
    }

    return {
      "Program > VariableDeclaration": checkDeclaration,
      "Program > ExportNamedDeclaration > VariableDeclaration": checkDeclaration,
      "PropertyDefinition[static=true]"(field) {
        if (!field.readonly || createsState(field.value)) report(field);
      },
    };
  },
};
