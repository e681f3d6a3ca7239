package io.bowline.raft.testkit.cli;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;

/**
 * The mutation test report: counts per package, followed by unexplained survivors and wrong or
 * stale equivalence entries.
 */
final class MutantTable {
  private final Map<String, Counts> packages = new TreeMap<>();
  private final Counts all = new Counts();
  private final List<String> holes = new ArrayList<>();
  private final List<String> misjudged = new ArrayList<>();
  private final List<String> gone;

  private static final class Counts {
    int seen;
    int tested;
    int equivalent;
    int lived;

    String row(String name) {
      int sum = seen + tested + equivalent + lived;
      return String.format(
          Locale.ROOT,
          "| %s | %d | %d | %d | %d | %d |%n",
          name,
          sum,
          seen,
          tested,
          equivalent,
          lived);
    }
  }

  MutantTable(MutantSample sample, JudgedMutants judged, List<String> gone) {
    this.gone = gone;
    for (Mutant mutant : sample.drawn()) {
      MutantResult result = sample.result(mutant);
      boolean explained = judged.reason(mutant) != null;
      MutantResult.Verdict verdict = result == null ? MutantResult.Verdict.LIVED : result.verdict();
      count(all, verdict, explained);
      count(packages.computeIfAbsent(mutant.folder(), name -> new Counts()), verdict, explained);
      if (verdict == MutantResult.Verdict.LIVED && !explained) {
        holes.add("# line " + mutant.line() + "\n" + JudgedMutants.text(mutant));
      } else if (verdict != MutantResult.Verdict.LIVED && explained && result != null) {
        misjudged.add("# killed by " + result.by() + "\n" + JudgedMutants.text(mutant));
      }
    }
  }

  private static void count(Counts counts, MutantResult.Verdict verdict, boolean explained) {
    switch (verdict) {
      case SEEN -> counts.seen++;
      case TESTED -> counts.tested++;
      default -> {
        counts.equivalent += explained ? 1 : 0;
        counts.lived += explained ? 0 : 1;
      }
    }
  }

  boolean holds() {
    return holes.isEmpty() && misjudged.isEmpty();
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
    list(text, "survived and not declared equivalent:", holes);
    list(text, "declared equivalent but killed:", misjudged);
    list(text, "declared equivalent but no longer in the code:", gone);
    return text.toString();
  }

  private static void list(StringBuilder text, String title, List<String> mutants) {
    if (!mutants.isEmpty()) {
      text.append('\n').append(title).append("\n\n");
      mutants.forEach(mutant -> text.append(mutant).append("\n\n"));
    }
  }
}
