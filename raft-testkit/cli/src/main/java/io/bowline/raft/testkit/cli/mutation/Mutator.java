package io.bowline.raft.testkit.cli.mutation;

import com.sun.source.tree.AssignmentTree;
import com.sun.source.tree.BinaryTree;
import com.sun.source.tree.ClassTree;
import com.sun.source.tree.CompilationUnitTree;
import com.sun.source.tree.CompoundAssignmentTree;
import com.sun.source.tree.ConditionalExpressionTree;
import com.sun.source.tree.DoWhileLoopTree;
import com.sun.source.tree.ExpressionStatementTree;
import com.sun.source.tree.ExpressionTree;
import com.sun.source.tree.ForLoopTree;
import com.sun.source.tree.IfTree;
import com.sun.source.tree.LambdaExpressionTree;
import com.sun.source.tree.LiteralTree;
import com.sun.source.tree.MethodInvocationTree;
import com.sun.source.tree.MethodTree;
import com.sun.source.tree.ReturnTree;
import com.sun.source.tree.ThrowTree;
import com.sun.source.tree.Tree;
import com.sun.source.tree.UnaryTree;
import com.sun.source.tree.VariableTree;
import com.sun.source.tree.WhileLoopTree;
import com.sun.source.util.JavacTask;
import com.sun.source.util.SourcePositions;
import com.sun.source.util.TreeScanner;
import com.sun.source.util.Trees;
import io.bowline.raft.testkit.cli.mutation.Mutant.Operator;
import java.io.IOException;
import java.net.URI;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.lang.model.element.Modifier;
import javax.tools.JavaCompiler;
import javax.tools.JavaFileObject;
import javax.tools.SimpleJavaFileObject;
import org.jspecify.annotations.Nullable;

/**
 * Generates the mutants of a source file from its syntax tree. Types are not resolved, so some
 * mutants do not compile and are discarded later. Logging, messages, {@code toString} and invariant
 * checks are not mutated, because correct code does not depend on them.
 */
final class Mutator extends TreeScanner<@Nullable Void, @Nullable Void> {
  private static final Map<Tree.Kind, String> BOUNDS =
      Map.of(
          Tree.Kind.LESS_THAN, "<=",
          Tree.Kind.LESS_THAN_EQUAL, "<",
          Tree.Kind.GREATER_THAN, ">=",
          Tree.Kind.GREATER_THAN_EQUAL, ">");

  /** Constants that replace a return value, by the return type's name in the source. */
  private static final Map<String, List<String>> CONSTANTS =
      Map.of(
          "boolean", List.of("true", "false"),
          "int", List.of("0"),
          "long", List.of("0"),
          "List", List.of("java.util.List.of()"),
          "Optional", List.of("java.util.Optional.empty()"));

  private final String file;
  private final String text;
  private final CompilationUnitTree unit;
  private final SourcePositions positions;
  private final List<Mutant> found = new ArrayList<>();
  private final Map<String, Integer> occurrences = new HashMap<>();
  private String type = "";
  private String method = "";
  private List<String> constants = List.of();

  private Mutator(String file, String text, CompilationUnitTree unit, SourcePositions positions) {
    this.file = file;
    this.text = text;
    this.unit = unit;
    this.positions = positions;
  }

  /** Returns all mutants of the file in source order. */
  static List<Mutant> mutants(JavaCompiler compiler, String file, String text) throws IOException {
    JavaFileObject source =
        new SimpleJavaFileObject(URI.create("mem:///" + file), JavaFileObject.Kind.SOURCE) {
          @Override
          public CharSequence getCharContent(boolean ignoreEncodingErrors) {
            return text;
          }
        };
    JavacTask task =
        (JavacTask) compiler.getTask(null, null, problem -> {}, null, null, List.of(source));
    List<Mutant> all = new ArrayList<>();
    for (CompilationUnitTree unit : task.parse()) {
      Mutator mutator = new Mutator(file, text, unit, Trees.instance(task).getSourcePositions());
      mutator.scan(unit, null);
      all.addAll(mutator.found);
    }
    return all;
  }

  @Override
  public @Nullable Void visitClass(ClassTree tree, @Nullable Void unused) {
    String outer = type;
    if (!tree.getSimpleName().toString().isEmpty()) {
      type = tree.getSimpleName().toString();
    }
    super.visitClass(tree, null);
    type = outer;
    return null;
  }

  @Override
  public @Nullable Void visitMethod(MethodTree tree, @Nullable Void unused) {
    if (tree.getName().contentEquals("toString")) {
      return null;
    }
    String outer = method;
    List<String> before = constants;
    method = tree.getName().toString();
    constants = constantsOf(tree);
    super.visitMethod(tree, null);
    method = outer;
    constants = before;
    return null;
  }

  private static List<String> constantsOf(MethodTree tree) {
    Tree returned = tree.getReturnType();
    if (returned == null) {
      return List.of();
    }
    boolean nullable =
        returned.toString().contains("@Nullable")
            || tree.getModifiers().getAnnotations().toString().contains("@Nullable");
    String name = returned.toString().replaceFirst("<.*", "");
    return nullable ? List.of("null") : CONSTANTS.getOrDefault(name, List.of());
  }

  /**
   * Skips static fields. Constants are inlined into other classes, so a mutation would affect only
   * some uses.
   */
  @Override
  public @Nullable Void visitVariable(VariableTree tree, @Nullable Void unused) {
    return tree.getModifiers().getFlags().contains(Modifier.STATIC)
        ? null
        : super.visitVariable(tree, null);
  }

  /**
   * Leaves a lambda's return values alone, because its return type is not that of the enclosing
   * method.
   */
  @Override
  public @Nullable Void visitLambdaExpression(LambdaExpressionTree tree, @Nullable Void unused) {
    List<String> before = constants;
    constants = List.of();
    super.visitLambdaExpression(tree, null);
    constants = before;
    return null;
  }

  @Override
  public @Nullable Void visitThrow(ThrowTree tree, @Nullable Void unused) {
    return null;
  }

  @Override
  public @Nullable Void visitIf(IfTree tree, @Nullable Void unused) {
    negate(tree.getCondition());
    return super.visitIf(tree, null);
  }

  @Override
  public @Nullable Void visitWhileLoop(WhileLoopTree tree, @Nullable Void unused) {
    negate(tree.getCondition());
    return super.visitWhileLoop(tree, null);
  }

  @Override
  public @Nullable Void visitDoWhileLoop(DoWhileLoopTree tree, @Nullable Void unused) {
    negate(tree.getCondition());
    return super.visitDoWhileLoop(tree, null);
  }

  @Override
  public @Nullable Void visitForLoop(ForLoopTree tree, @Nullable Void unused) {
    negate(tree.getCondition());
    return super.visitForLoop(tree, null);
  }

  @Override
  public @Nullable Void visitConditionalExpression(
      ConditionalExpressionTree tree, @Nullable Void unused) {
    negate(tree.getCondition());
    return super.visitConditionalExpression(tree, null);
  }

  private void negate(@Nullable ExpressionTree condition) {
    if (condition != null && !"(true)".equals(condition.toString())) {
      String old = textOf(condition);
      boolean bare =
          old.startsWith("(")
              && old.endsWith(")")
              && condition instanceof com.sun.source.tree.ParenthesizedTree;
      add(Operator.NEGATED, condition, bare ? "(!" + old + ")" : "!(" + old + ")");
    }
  }

  @Override
  public @Nullable Void visitBinary(BinaryTree tree, @Nullable Void unused) {
    String bound = BOUNDS.get(tree.getKind());
    ExpressionTree left = tree.getLeftOperand();
    ExpressionTree right = tree.getRightOperand();
    if (bound != null) {
      add(Operator.BOUND, tree, textOf(left) + " " + bound + " " + textOf(right));
    } else {
      switch (tree.getKind()) {
        case CONDITIONAL_AND, CONDITIONAL_OR -> {
          add(Operator.OPERAND, tree, textOf(left));
          add(Operator.OPERAND, tree, textOf(right));
        }
        case PLUS, MINUS, MULTIPLY, DIVIDE, REMAINDER, AND, OR, LEFT_SHIFT, RIGHT_SHIFT -> {
          if (!isStringConcatenation(tree)) {
            add(Operator.OPERAND, tree, textOf(left));
          }
        }
        default -> {
          // == and != need no mutation here, because another mutation negates the whole enclosing
          // condition.
        }
      }
    }
    return super.visitBinary(tree, null);
  }

  private static boolean isStringConcatenation(Tree tree) {
    if (tree instanceof BinaryTree sum) {
      return isStringConcatenation(sum.getLeftOperand())
          || isStringConcatenation(sum.getRightOperand());
    }
    return tree instanceof LiteralTree literal && literal.getValue() instanceof String;
  }

  @Override
  public @Nullable Void visitMethodInvocation(MethodInvocationTree tree, @Nullable Void unused) {
    ExpressionTree called = tree.getMethodSelect();
    switch (called.toString()) {
      case "Math.min" -> add(Operator.MIN_MAX, tree, textOf(tree).replaceFirst("min", "max"));
      case "Math.max" -> add(Operator.MIN_MAX, tree, textOf(tree).replaceFirst("max", "min"));
      default -> {
        // Other method calls need no mutation here, because another mutation removes the whole
        // statement.
      }
    }
    return super.visitMethodInvocation(tree, null);
  }

  @Override
  public @Nullable Void visitExpressionStatement(
      ExpressionStatementTree tree, @Nullable Void unused) {
    ExpressionTree expression = tree.getExpression();
    if (expression instanceof MethodInvocationTree call) {
      String called = call.getMethodSelect().toString();
      if (called.startsWith("log.") || called.startsWith("Invariant.")) {
        return null;
      }
      if (!called.equals("super") && !called.equals("this")) {
        add(Operator.DROPPED, tree, ";");
      }
    } else if (expression instanceof AssignmentTree
        || expression instanceof CompoundAssignmentTree
        || expression instanceof UnaryTree) {
      add(Operator.DROPPED, tree, ";");
    }
    return super.visitExpressionStatement(tree, null);
  }

  @Override
  public @Nullable Void visitReturn(ReturnTree tree, @Nullable Void unused) {
    ExpressionTree value = tree.getExpression();
    if (value != null) {
      for (String constant : constants) {
        if (!constant.endsWith(value.toString())) {
          add(Operator.CONSTANT, value, constant);
        }
      }
    }
    return super.visitReturn(tree, null);
  }

  private int startOf(Tree tree) {
    return (int) positions.getStartPosition(unit, tree);
  }

  private int endOf(Tree tree) {
    return (int) positions.getEndPosition(unit, tree);
  }

  private String textOf(Tree tree) {
    return text.substring(startOf(tree), endOf(tree));
  }

  private void add(Operator operator, Tree tree, String replacement) {
    int start = startOf(tree);
    int end = endOf(tree);
    int lineStart = text.lastIndexOf('\n', start) + 1;
    int lineEnd = text.indexOf('\n', end);
    String head = text.substring(lineStart, start);
    String tail = text.substring(end, lineEnd < 0 ? text.length() : lineEnd);
    String before = stripLines(head + text.substring(start, end) + tail);
    String after = stripLines(head + replacement + tail);
    String place = type + "." + method;
    int occurrence = occurrences.merge(place + "\n" + before + "\n" + after, 1, Integer::sum);
    found.add(
        new Mutant(
            file,
            occurrence == 1 ? place : place + " " + occurrence,
            operator,
            (int) unit.getLineMap().getLineNumber(start),
            start,
            end,
            replacement,
            before,
            after));
  }

  /** Strips each line, so that indentation does not affect comparisons. */
  private static String stripLines(String text) {
    return String.join("\n", text.lines().map(String::strip).toList());
  }
}
