package dev.mesh.protocols.swarm;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.protocols.swarm.Reservations.Reservation;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ReservationsTest {
  private static final long UNTIL = 100;

  private static Reservation exclusive(String agent, String path) {
    return new Reservation(agent, path, true, UNTIL, 0, 0);
  }

  @Test
  void aReservationFromAClockThatWasAheadLastsForItsDuration() {
    Reservations doubted =
        new Reservations(List.of(new Reservation("ann", "a", true, 95_000, 90_000, 0))).at(10_000);
    assertEquals(1, doubted.at(14_999).all().size());
    assertEquals(Reservations.NONE, doubted.at(15_000));
    assertEquals(1, doubted.at(94_999).all().size(), "the stamp was right, and the time behind");
  }

  @Test
  void keepsAReservationThatWasMadeAgainAfterItWasFoundAbandoned() {
    Reservations before =
        new Reservations(
            List.of(exclusive("ann", "a"), exclusive("eve", "b"), exclusive("eve", "c")));
    List<Reservation> abandoned = before.abandoned(Roster.EMPTY.admit("ann", "s"));
    Reservation again = new Reservation("eve", "b", true, UNTIL + 1, 0, 0);

    assertEquals(
        List.of(exclusive("ann", "a"), again),
        before.reserve(List.of(again)).without(abandoned).all());
  }

  @ParameterizedTest
  @CsvSource({
    "src/api/**, src/api/v1/A.java, true",
    "src/api/**, src/apis/A.java, false",
    "src/api, src/api/*.java, true",
    "src/api/, **/*.md, true",
    "src/api, src/*/A.java, true",
    "v1.2, v1.2/A.java, true",
    "./src//A.java, src/A.java, true",
    "src/**/*.java, **/api/*, true",
    "**/*.java, **/*.md, false",
    "src/*, src/api/A.java, false",
    "src/A.java, **/*.md, false"
  })
  void pathsClashIfSomeFileMatchesBoth(String one, String other, boolean clash) {
    assertEquals(clash, exclusive("a", one).clashesWith(exclusive("b", other)));
    assertEquals(clash, exclusive("a", other).clashesWith(exclusive("b", one)));
  }

  @Test
  void findsTheSameOverlapsAsTryingAllNames() {
    List<String> names = words("ab", 6);
    Map<String, Set<String>> matches = new HashMap<>();
    for (String pattern : words("ab*?", 3)) {
      Pattern regex = Pattern.compile(pattern.replace("?", ".").replace("*", ".*"));
      matches.put(
          pattern, names.stream().filter(regex.asMatchPredicate()).collect(Collectors.toSet()));
    }
    matches.forEach((one, first) ->
        matches.forEach((other, second) ->
            assertEquals(
                !Collections.disjoint(first, second),
                PathPatterns.overlap(one, other),
                one + " and " + other)));
  }

  private static List<String> words(String letters, int maxLength) {
    List<String> all = new ArrayList<>(List.of(""));
    for (int i = 0; all.get(i).length() < maxLength; i++) {
      String stem = all.get(i);
      letters.chars().forEach(letter -> all.add(stem + (char) letter));
    }
    return all.subList(1, all.size());
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "/etc", "a/../b", "src/**.java", "{a,b}", "a\\b"})
  void refusesAPatternThatItCouldMisread(String pattern) {
    assertThrows(SwarmException.class, () -> exclusive("a", pattern));
  }

  @Test
  void grantsAllPathsOrNoneUntilTheClashExpires() {
    Reservations held = Reservations.NONE.reserve(List.of(exclusive("a", "x")));
    List<Reservation> wanted = List.of(exclusive("b", "y"), exclusive("b", "x"));

    assertEquals(held, held.at(UNTIL - 1).release("b", List.of("x")).reserve(wanted));
    assertEquals(wanted, held.at(UNTIL).reserve(wanted).all());
  }

  @Test
  void sharedReservationsClashOnlyWithExclusiveOnes() {
    Reservation other = new Reservation("b", "x", false, UNTIL, 0, 0);
    Reservations both =
        Reservations.NONE
            .reserve(List.of(new Reservation("a", "x", false, UNTIL, 0, 0)))
            .reserve(List.of(other));

    assertEquals(List.of(other), both.clashes(List.of(exclusive("a", "x"))));
  }

  @Test
  void aFullSwarmCanExtendReservationsButNotAddOne() {
    Reservations full =
        new Reservations(
            IntStream.range(0, Reservations.MAX).mapToObj(i -> exclusive("a", "f" + i)).toList());

    assertEquals(Reservations.MAX, full.reserve(List.of(exclusive("a", "f0"))).all().size());
    assertThrows(SwarmException.class, () -> full.reserve(List.of(exclusive("a", "more"))));
  }

  @Test
  void refusesAPathWhoseCanonicalFormIsTooLongToBeReadAgain() {
    assertThrows(SwarmException.class, () -> exclusive("a", "x".repeat(199) + "/"));
  }
}
