package io.bowline.raft.testkit.cli.mutation;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The report of a mutation test. It gives counts per package, then lists the undetected mutants
 * that are not declared equivalent to the original code, and any such declarations that are wrong
 * or outdated.
 */
final class MutationReport {
  private final Map<String, Counts> packages = new TreeMap<>();
  private final Counts all = new Counts();
  private final List<String> survivors = new ArrayList<>();
  private final List<String> killedEquivalents = new ArrayList<>();
  private final List<String> staleEntries;

  private static final class Counts {
    int killedByCheck;
    int killedByTest;
    int equivalent;
    int survived;

    String row(String name) {
      int sum = killedByCheck + killedByTest + equivalent + survived;
      return String.format(
          Locale.ROOT,
          "| %s | %d | %d | %d | %d | %d |%n",
          name,
          sum,
          killedByCheck,
          killedByTest,
          equivalent,
          survived);
    }
  }

  MutationReport(MutantSample sample, EquivalentMutants equivalents, List<String> staleEntries) {
    this.staleEntries = staleEntries;
    for (Mutant mutant : sample.drawn()) {
      MutantResult result = sample.result(mutant);
      boolean explained = equivalents.reason(mutant) != null;
      MutantResult.Verdict verdict = result == null ? MutantResult.Verdict.LIVED : result.verdict();
      count(all, verdict, explained);
      count(
          packages.computeIfAbsent(mutant.packageName(), name -> new Counts()), verdict, explained);
      if (verdict == MutantResult.Verdict.LIVED && !explained) {
        survivors.add("# line " + mutant.line() + "\n" + EquivalentMutants.text(mutant));
      } else if (verdict != MutantResult.Verdict.LIVED && explained && result != null) {
        killedEquivalents.add(
            "# killed by " + result.killedBy() + "\n" + EquivalentMutants.text(mutant));
      }
    }
  }

  private static void count(Counts counts, MutantResult.Verdict verdict, boolean explained) {
    switch (verdict) {
      case SEEN -> counts.killedByCheck++;
      case TESTED -> counts.killedByTest++;
      default -> {
        counts.equivalent += explained ? 1 : 0;
        counts.survived += explained ? 0 : 1;
      }
    }
  }

  boolean passed() {
    return survivors.isEmpty() && killedEquivalents.isEmpty();
  }

  @Override
  public String toString() {
    StringBuilder text = new StringBuilder();
    text.append(
        "| package | mutants | killed by a check | killed by a test | equivalent | "
            + "survived |\n");
    text.append("|---|---|---|---|---|---|\n");
    packages.forEach((name, counts) -> text.append(counts.row(name)));
    text.append(all.row("all"));
    list(text, "survived and not declared equivalent:", survivors);
    list(text, "declared equivalent but killed:", killedEquivalents);
    list(text, "declared equivalent but no longer in the code:", staleEntries);
    return text.toString();
  }

  private static void list(StringBuilder text, String title, List<String> mutants) {
    if (!mutants.isEmpty()) {
      text.append('\n').append(title).append("\n\n");
      mutants.forEach(mutant -> text.append(mutant).append("\n\n"));
    }
  }
}
