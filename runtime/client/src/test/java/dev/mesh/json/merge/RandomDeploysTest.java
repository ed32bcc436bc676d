package dev.mesh.json.merge;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertTrue;

import com.fasterxml.jackson.core.type.TypeReference;
import dev.mesh.json.MeshJson;
import dev.mesh.json.ProcessMapper;
import dev.mesh.json.roundtrip.Loss;
import dev.mesh.json.roundtrip.WrittenValue;
import dev.mesh.release05.Origins;
import java.lang.reflect.Type;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/**
 * Old code copies, changes, moves and removes the records of a state, in every kind of place. Newer
 * code must then find each record with its own tag, unless the write was doubted.
 */
class RandomDeploysTest {
  private static final int SEEDS = Integer.getInteger("mesh.values.seeds", 500);
  private static final Type OLD = new TypeReference<State<Line>>() {}.getType();
  private static final Type NEW = new TypeReference<State<Tagged>>() {}.getType();

  /** The first letter of a place says whether it is a property, list, set, value or key. */
  private static final List<String> PLACES =
      List.of("p1", "p2", "l1", "l2", "s1", "s2", "va", "vb", "vc", "k1", "k2");

  record Line(String sku, int n) {}

  record Tagged(String sku, int n, Integer tag) {}

  record State<T>(
      T first, T second, List<T> list, Set<T> set, Map<String, T> values, Map<T, Integer> keys) {
    static <T> State<T> of(Map<String, T> byPlace) {
      State<T> state =
          new State<>(
              byPlace.get("p1"),
              byPlace.get("p2"),
              new ArrayList<>(),
              new HashSet<>(),
              new HashMap<>(),
              new HashMap<>());
      byPlace.forEach((place, it) -> {
        switch (place.charAt(0)) {
          case 'l' -> state.list.add(it);
          case 's' -> state.set.add(it);
          case 'v' -> state.values.put(place, it);
          case 'k' -> state.keys.put(it, 1);
          default -> {}
        }
      });
      return state;
    }

    List<T> all() {
      List<T> all = new ArrayList<>(list);
      all.add(first);
      all.add(second);
      all.addAll(set);
      all.addAll(values.values());
      all.addAll(keys.keySet());
      return all;
    }
  }

  /** One state, as newer code would have it and as old code has it. */
  private static final class Deploy {
    final Random random;
    final Map<String, Tagged> expected = new TreeMap<>();
    final Map<String, Line> lines = new TreeMap<>();
    final UnknownFields unknown;
    final byte[] stored;

    Deploy(int seed, boolean mayHaveTwins, PartMatcher matcher) {
      unknown = new UnknownFields(matcher);
      random = new Random(new Random(seed).nextLong());
      for (String place : PLACES) {
        if (random.nextInt(3) > 0) {
          expected.put(
              place,
              new Tagged(
                  place, random.nextInt(3), random.nextInt(4) == 0 ? null : expected.size() + 1));
        }
      }
      if (mayHaveTwins && random.nextInt(8) == 0) {
        String kind = random.nextBoolean() ? "s" : "k";
        expected.put(kind + "8", new Tagged("twin", 0, 98));
        expected.put(kind + "9", new Tagged("twin", 0, 99));
      }
      stored = ProcessMapper.write(State.of(expected), NEW);
      State<Line> read = MeshJson.read(stored, OLD);
      unknown.remember(stored, read, OLD);
      List<Line> all = read.all();
      expected.forEach(
          (place, it) -> lines.put(place, all.get(all.indexOf(new Line(it.sku(), it.n())))));
    }

    String anyPlace() {
      return PLACES.get(random.nextInt(PLACES.size()));
    }

    void remove(String place) {
      expected.remove(place);
      lines.remove(place);
    }

    void copy(String place, int more) {
      expected.computeIfPresent(place, (any, it) -> new Tagged(it.sku(), it.n() + more, it.tag()));
      lines.computeIfPresent(place, (any, it) -> new Line(it.sku(), it.n() + more));
    }

    void move(String from, String to) {
      if (lines.containsKey(from)) {
        expected.put(to, expected.remove(from));
        lines.put(to, lines.remove(from));
      }
    }

    /** Writes the state, checks it unless it was doubted, and returns the doubts. */
    List<Loss> write(int seed) {
      UnknownFields.Next next =
          unknown.writeOver(
              stored,
              Optional.of(OLD),
              State.of(lines),
              Optional.of(OLD),
              WrittenValue.Classes.KEPT);
      if (next.doubts().isEmpty()) {
        assertEquals(
            State.of(expected), MeshJson.read(next.bytes().toArray(), NEW), "seed " + seed);
      }
      return next.doubts();
    }
  }

  @Test
  void eachRecordKeepsItsOwnFieldsOrIsDoubted() {
    int doubted = countDoubted(() -> Origins::match);
    assertTrue(doubted > 0 && doubted < SEEDS / 2, doubted + " writes were doubted");
    assertTrue(countDoubted(IdentityMatcher::new) > doubted);
  }

  @Test
  void identityAloneFollowsMovesAndRemovals() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      Deploy deploy = new Deploy(seed, false, new IdentityMatcher());
      deploy.move(deploy.anyPlace(), deploy.anyPlace());
      deploy.remove(deploy.anyPlace());
      assertEquals(List.of(), deploy.write(seed), "seed " + seed);
    }
  }

  private static int countDoubted(Supplier<PartMatcher> matcher) {
    int doubted = 0;
    for (int seed = 1; seed <= SEEDS; seed++) {
      Deploy deploy = new Deploy(seed, true, matcher.get());
      for (int i = deploy.random.nextInt(3); i >= 0; i--) {
        String place = deploy.anyPlace();
        if (deploy.random.nextBoolean()) {
          deploy.copy(place, deploy.random.nextInt(3));
        }
        if (deploy.random.nextInt(4) == 0) {
          deploy.remove(place);
        } else {
          deploy.move(place, deploy.anyPlace());
        }
      }
      doubted += deploy.write(seed).isEmpty() ? 0 : 1;
    }
    return doubted;
  }

  @Test
  void updatesUnderKeysUnchangedCopiesAndRemovalsAreCertain() {
    for (int seed = 1; seed <= SEEDS; seed++) {
      Deploy deploy = new Deploy(seed, false, Origins::match);
      for (String place : PLACES) {
        switch (deploy.random.nextInt(3)) {
          case 0 -> deploy.remove(place);
          case 1 -> deploy.copy(place, place.startsWith("v") ? 10 : 0);
          default -> {}
        }
      }
      assertEquals(List.of(), deploy.write(seed), "seed " + seed);
    }
  }
}
