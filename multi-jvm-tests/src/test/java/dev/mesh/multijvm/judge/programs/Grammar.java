package dev.mesh.multijvm.judge.programs;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** The limits of programs. Any call may stand in any place, unless a sentence here forbids it. */
public final class Grammar {
  /** A sentence of the manual, and the calls that it forbids in a place. */
  public record Ban(String page, String sentence, Place place, Set<Call> calls) {}

  public static final List<Ban> BANS =
      List.of(
          new Ban(
              "workflows/signals.md",
              "It cannot call `until`, `unwind` or `continueAsNew`",
              Place.LISTENER,
              Set.of(Call.UNTIL, Call.UNWIND, Call.CONTINUE_AS_NEW)),
          new Ban(
              "internals/histories.md",
              "Inside an undo, a call with an undo, `unwind` and `continueAsNew` are refused",
              Place.UNDO,
              Set.of(Call.UNWIND, Call.CONTINUE_AS_NEW)),
          new Ban(
              "internals/histories.md", "So is `dropUndos`", Place.UNDO, Set.of(Call.DROP_UNDOS)),
          new Ban(
              "internals/histories.md",
              "`listen` and `until` in an undo",
              Place.UNDO,
              Set.of(Call.LISTEN, Call.UNTIL)));

  /** A release has only options that let it succeed in the end. */
  private static final Set<Option> NOT_FOR_RELEASES =
      Set.of(
          Option.THEN, Option.BARE, Option.DETACHED, Option.EXPIRES, Option.GUARD, Option.TIMEOUT);

  /** The words that let the timing decide how a program ends. */
  static final Set<Word> RACY =
      Set.of(
          Call.FIRST,
          Call.ALL,
          Call.LISTEN,
          Call.BRANCHES,
          Block.MEANWHILE,
          Option.PARALLEL,
          Option.THEN,
          Option.TIMEOUT,
          Option.EXPIRES,
          Option.DURING,
          Option.AFTER,
          Option.UNFIXED,
          Option.KILLED_AT,
          Option.AT_ROOT,
          Option.TELLS,
          Option.ON,
          Option.RETRIED);

  private Grammar() {}

  public static boolean hasRace(Node program) {
    return RACY.stream().map(Word::word).anyMatch(program.words()::contains);
  }

  public static boolean allows(Call call, Place place) {
    return (place != Place.RACE || Call.PENDING.contains(call))
        && BANS.stream().noneMatch(it -> it.place() == place && it.calls().contains(call));
  }

  public static boolean isLegal(Node program) {
    return program.tree().stream().allMatch(it -> fits(it) && isComplete(it));
  }

  /** Judges a node by its options and its surroundings, and not by the nodes inside it. */
  static boolean fits(Node node) {
    return hasLegalPlace(node)
        && hasLegalOptions(node)
        && fitsJob(node)
        && (!node.has(Option.BUG) || canBeRolledBack(node))
        && (!node.has(Option.ON) || hasFreeName(node))
        && (!node.has(Option.RELEASES) || isLegalRelease(node));
  }

  private static boolean hasLegalPlace(Node node) {
    if (node.isDirectlyIn(Block.OF)
        && (!Call.PENDING.contains(node.call())
            || node.has(Block.MEANWHILE)
            || node.has(Option.ON)
            || (node.is(Call.SIGNAL) && node.has(Option.TICKS))
            || (node.parent().is(Call.ALL) && node.has(Option.THEN)))) {
      return false;
    }
    for (Ban ban : BANS) {
      if (ban.calls().contains(node.call()) && node.isIn(ban.place())) {
        return false;
      }
    }
    return !(node.has(Block.UNDO) && node.isIn(Place.UNDO))
        && (!node.is(Call.KEY_STATE) || node.task().has(Option.KEYED))
        && (!node.is(Call.RESULT_OF) || node.task().has(Option.FOLLOWS));
  }

  /** Holds the limits that steps.md and keys.md give for the options of steps and children. */
  private static boolean hasLegalOptions(Node node) {
    String guard = node.text(Option.GUARD);
    return !(node.has(Block.UNDO) && (node.has(Option.DETACHED) || guard.equals("repeatable")))
        && !(guard.equals("at_most_once") && node.has(Option.RETRIES))
        && !(node.has(Option.FOLLOWS) && (node.has(Option.KEYED) || node.has(Option.OWN_ID)))
        && !(node.has(Option.ADDED) && node.has(Option.REMOVED))
        && !(node.has(Option.BARE) && node.has(Block.BODY));
  }

  /** A job has no calls. Other tasks lack the options of a step's work. */
  private static boolean fitsJob(Node node) {
    return node.isJob()
        ? Stream.of(Block.BODY, Option.BARE, Option.RELEASES).noneMatch(node::has)
        : node.is(Call.STEP)
            || Stream.of(Option.FAILS, Option.LATE, Option.DEAF, Option.AFTER).noneMatch(node::has);
  }

  /**
   * Code that makes calls after it has caught its own typo leaves a history that only it can
   * replay.
   */
  private static boolean canBeRolledBack(Node node) {
    if (node.hasBug(Bug.TAKEN_ID)) {
      return node.is(Call.CHILD)
          && Stream.of(Option.KEYED, Option.FOLLOWS, Option.OWN_ID).noneMatch(node::has)
          && node.path().stream().noneMatch(it -> it.is(Call.PROGRAM) && it.has(Option.KEYED));
    } else if (node.hasBug(Bug.TYPO_IN_WORK) || node.is(Call.PROGRAM)) {
      return (node.is(Call.STEP) || node.isJob())
          && (node.hasBug(Bug.TYPO_IN_WORK) || node.hasBug(Bug.UNFIT_RESULT));
    }
    boolean isCaught =
        node.path().stream()
            .takeWhile(it -> !it.isDirectlyIn(Block.WITH) && !it.isDirectlyIn(Block.UNDO))
            .anyMatch(Grammar::goesOnAfterThrow);
    return node.hasBug(Bug.UNFIT_RESULT) || !isCaught;
  }

  private static boolean goesOnAfterThrow(Node node) {
    Node outer = node.parent();
    return outer.has(Option.SETTLED)
        || (outer.is(Call.TRY)
            && !node.isDirectlyIn(Block.FINALLY)
            && (node.isDirectlyIn(Block.BODY) || outer.has(Block.FINALLY)));
  }

  /**
   * "A name has either one listener or waits", says signals.md. The waits of an undo are free,
   * because "no listener runs during an ending or unwind()".
   */
  private static boolean hasFreeName(Node node) {
    if (node.isIn(Place.UNDO)) {
      return true;
    }
    Predicate<Node> sharesName = it -> it.text(Option.ON).equals(node.text(Option.ON));
    List<Node> users =
        node.frame().tree().stream()
            .filter(sharesName)
            .filter(it -> it.frame().name().equals(node.frame().name()) && !it.isIn(Place.UNDO))
            .toList();
    if (users.stream().anyMatch(it -> it.has(Option.STAYS_OPEN) || it.has(Option.ADDED))) {
      return users.size() == 1
          && !node.isIn(Place.LISTENER)
          && node.path().stream().noneMatch(it -> it.is(Call.LOOP));
    }
    return node.path().stream().skip(1).filter(it -> it.is(Call.LISTEN)).noneMatch(sharesName);
  }

  private static boolean isLegalRelease(Node node) {
    return (node.isDirectlyIn(Block.UNDO) || node.parent().has(Option.RELEASES))
        && !node.has(Block.UNDO)
        && !node.has(Block.MEANWHILE)
        && NOT_FOR_RELEASES.stream().noneMatch(node::has)
        && !Set.of("refused", "declined").contains(node.text(Option.FAILS));
  }

  private static boolean isComplete(Node node) {
    return (!node.has(Block.UNDO) || hasOneRelease(node, Block.UNDO))
        && (!node.is(Call.CHILD) || !node.has(Option.RELEASES) || hasOneRelease(node, Block.BODY))
        && (!node.is(Call.FIRST) || !node.nodes(Block.OF).isEmpty())
        && (!node.is(Call.UNTIL) || node.has(Option.TICKS) || hasListener(node));
  }

  private static boolean hasOneRelease(Node node, Block block) {
    return node.nodes(block).stream().filter(it -> it.has(Option.RELEASES)).count() == 1;
  }

  /** Tells whether a listener is sure to be open for as long as this node waits. */
  static boolean hasListener(Node node) {
    return node.path().stream()
        .takeWhile(it -> !it.ownPlace().equals(Optional.of(Place.BRANCH)))
        .map(Node::parent)
        .filter(it -> it.is(Call.LISTEN))
        .limit(1)
        .anyMatch(it -> !it.has(Option.ADDED));
  }
}
