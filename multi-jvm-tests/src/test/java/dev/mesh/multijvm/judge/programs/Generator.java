package dev.mesh.multijvm.judge.programs;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/**
 * Draws a program from a seed. Each seed has only half of the words, and prefers a third of those,
 * so rare pairs meet often.
 */
public final class Generator {
  /** The listed unread signals; the working steps and the window of signals; a report's waits. */
  private static final List<Integer> BOUNDS = List.of(20, 32, 100);

  private static final int MAX_DEPTH = 5;

  private final SplittableRandom random;
  private final Set<Word> off = new HashSet<>();
  private final Set<Word> frequent = new HashSet<>();
  private final List<Call> calls = new ArrayList<>();
  private final int size;
  private int nodes;

  private Generator(long seed) {
    random = new SplittableRandom(seed);
    size = 3 + random.nextInt(10);
    Stream.<Word[]>of(Call.values(), Option.values(), Event.values())
        .flatMap(Arrays::stream)
        .filter(any -> !isOneIn(3))
        .forEach(it -> (isOneIn(4) ? frequent : off).add(it));
    off.removeAll(Set.of(Call.STEP, Option.DURING, Option.TIMES, Option.GRACE, Option.HANDLE));
    off.removeAll(Set.of(Option.POLICY, Option.BUG));
    if (!hasPolicies(seed)) {
      off.addAll(Set.of(Option.POLICY, Option.BUG));
    }
    if (isOneIn(8)) {
      off.addAll(Grammar.RACY);
    }
    if (off.contains(Call.RESULT_OF)) {
      off.add(Option.FOLLOWS);
    }
    for (Call call : Call.values()) {
      int weight = call.weight * (frequent.contains(call) ? 4 : 1);
      calls.addAll(Collections.nCopies(off.contains(call) ? 0 : weight, call));
    }
  }

  public static Node draw(long seed) {
    Generator generator = new Generator(seed);
    Node program = Node.root(Json.of());
    generator.fill(program, 0);
    if (generator.isOneIn(12)) {
      generator.enlarge(program);
    }
    return program;
  }

  /** Tells whether the program of a seed may have workflows, jobs and bugs. */
  public static boolean hasPolicies(long seed) {
    return seed % 3 != 0;
  }

  public static boolean isLarge(Node program) {
    return program.tree().stream()
        .anyMatch(it -> it.has(Option.BURST) || it.number(Option.TIMES, 0) >= BOUNDS.get(0) - 1);
  }

  private void fill(Node node, int depth) {
    for (Option option : Option.values()) {
      if (option == Option.POLICY && depth == 0 && !off.contains(option)) {
        offer(node, option, Json.tree(isOneIn(5) ? valueOf(option) : Policy.WORKFLOW.word()));
      } else if (option.calls.contains(node.call()) && isDrawn(option)) {
        offer(node, option, Json.tree(valueOf(option)));
      }
    }
    boolean hasListener = node.path().stream().anyMatch(it -> it.is(Call.LISTEN));
    if (hasListener && Option.DURING.calls.contains(node.call()) && isOneIn(2)) {
      node.json().withArray(Option.DURING.word()).insert(0, Event.SIGNAL.word());
    }
    if (node.is(Call.UNTIL) && !Grammar.hasListener(node)) {
      node.json().put(Option.TICKS.word(), 2);
    }
    for (Block block : Block.of(node.call())) {
      boolean isWanted =
          !block.isOptional()
              || (block == Block.MEANWHILE ? nodes < size && isOneIn(4) : !isOneIn(3));
      if (isWanted && !off.contains(block) && offer(node, block, node.json().arrayNode())) {
        fillBlock(node, block, depth + 1);
      }
    }
  }

  private boolean isDrawn(Option option) {
    return !off.contains(option)
        && random.nextInt(rarity(option)) < (frequent.contains(option) ? 2 : 1);
  }

  private static int rarity(Option option) {
    return switch (option) {
      case ON, TIMES, TICKS, AGAIN, BLIND, PARALLEL, ANSWER, STAYS_OPEN, KEYED, TELLS -> 2;
      case GRACE, HANDLE, POLICY, UNFIXED -> 2;
      case AFTER, TIMEOUT, DETACHED -> 6;
      case LARGE -> 40;
      default -> 3;
    };
  }

  private Object valueOf(Option option) {
    if (option != Option.DURING && option != Option.AFTER && option != Option.UNFIXED) {
      return oneOf(option.choices);
    }
    List<Event> events = new ArrayList<>(List.of(Event.values()));
    events.addAll(List.of(Event.CANCEL_ROOT, Event.SIGNAL, Event.SIGNAL, Event.DEPLOY));
    events.removeAll(off);
    events.add(Event.SIGNAL);
    return Stream.generate(() -> oneOf(events).word()).limit(1L + random.nextInt(2)).toList();
  }

  /** Sets a field unless the grammar forbids it, and returns whether it is set. */
  private static boolean offer(Node node, Word word, JsonNode value) {
    node.json().set(word.word(), value);
    if (!(word == Block.FINALLY ? node.tree() : List.of(node)).stream().allMatch(Grammar::fits)) {
      node.json().remove(word.word());
    }
    return node.has(word);
  }

  private void fillBlock(Node parent, Block block, int depth) {
    if (parent.has(Option.RELEASES)) {
      addRelease(parent, block, Call.STEP, depth);
      return;
    }
    if (block == Block.UNDO) {
      addRelease(parent, block, isOneIn(4) ? Call.CHILD : Call.STEP, depth);
    }
    int least = block == Block.OF || depth == 1 ? 2 : block == Block.UNDO ? random.nextInt(2) : 1;
    int most = block == Block.UNDO ? least : least + random.nextInt(3);
    for (int added = 0; added < least || (added < most && nodes < size && depth < MAX_DEPTH); ) {
      Node node = add(parent, block, callFor(block, depth));
      if (!Grammar.fits(node)) {
        parent.json().withArray(block.word()).remove(parent.nodes(block).size() - 1);
        nodes--;
        continue;
      }
      fill(node, depth);
      added = node.is(Call.THROW, Call.CONTINUE_AS_NEW) ? most : added + 1;
    }
  }

  /** Prefers the usual company of a block, and ends a tree that has grown enough. */
  private Call callFor(Block block, int depth) {
    if (depth > MAX_DEPTH || nodes > 2 * size) {
      return oneOf(List.of(Call.STEP, Call.SIGNAL, Call.TIMER));
    } else if (block == Block.OF && isOneIn(4)) {
      return Call.TIMER;
    }
    return block == Block.FINALLY && isOneIn(3) ? Call.UNCANCELLABLE : oneOf(calls);
  }

  private void addRelease(Node parent, Block block, Call call, int depth) {
    Node release = add(parent, block, call);
    release.json().put(Option.RELEASES.word(), true);
    fill(release, depth);
  }

  private Node add(Node parent, Block block, Call call) {
    ObjectNode json = Json.of("call", call.word(), "name", "n" + ++nodes);
    parent.json().withArray(block.word()).add(json);
    return new Node(json, parent, block);
  }

  /** Repeats one small node or its signal about as often as a bound, or ten times as often. */
  private void enlarge(Node program) {
    Node node = oneOf(program.tree());
    int bound = oneOf(BOUNDS);
    int times = isOneIn(20) ? 10 * bound : bound - 1 + random.nextInt(3);
    boolean hasBusyListener = program.tree().stream().anyMatch(it -> it.isIn(Place.LISTENER));
    if (node.events(Option.DURING).contains(Event.SIGNAL) && !hasBusyListener) {
      node.json().put(Option.BURST.word(), times);
    } else if (canRepeat(node)) {
      if (!node.is(Call.LOOP, Call.ALL)) {
        ObjectNode body = node.json().deepCopy();
        node.json().removeAll().put("call", Call.LOOP.word()).put("name", "n" + ++nodes);
        node.json().putArray(Block.BODY.word()).add(body);
        if (isOneIn(2)) {
          node.json().put(Option.PARALLEL.word(), true);
        }
      }
      node.json().put(Option.TIMES.word(), times);
    }
  }

  private static boolean canRepeat(Node node) {
    return node.tree().size() <= 4
        && node.tree().stream().noneMatch(it -> it.is(Call.PROGRAM, Call.LISTEN, Call.UNTIL))
        && !node.isIn(Place.LOOP, Place.BRANCH, Place.LISTENER)
        && !node.isDirectlyIn(Block.OF)
        && !node.has(Option.RELEASES);
  }

  private boolean isOneIn(int cases) {
    return random.nextInt(cases) == 0;
  }

  private <T> T oneOf(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }
}
