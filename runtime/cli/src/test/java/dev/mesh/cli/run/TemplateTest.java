package dev.mesh.cli.run;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.cli.client.CliException;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class TemplateTest {
  /** The expected values are what GNU parallel prints. */
  @ParameterizedTest
  @CsvSource({
    "a.b/c,    a.b/c,    c,        a.b, c",
    "d/.rc,    d/,       .rc,      d,   ''",
    "a.tar.gz, a.tar,    a.tar.gz, .,   a.tar",
    "dir/x.y/, dir/x.y/, '',       dir, ''",
    "/x,       /x,       x,        /,   x",
    "//,       //,       '',       /,   ''",
    "a//b,     a//b,     b,        a,   b",
    "../a.b,   ../a,     a.b,      ..,  a",
    "$1{/}.x,  $1{/},    }.x,      $1{, }"
  })
  void replacesThePartsOfAPath(String input, String stem, String name, String folder, String bare) {
    assertEquals(
        List.of(input, stem, name, folder, bare, "7"),
        Template.of(List.of("{}", "{.}", "{/}", "{//}", "{/.}", "{#}")).fill(List.of(input), 7));
  }

  @Test
  void appendsTheInputsOnlyWithoutAReplacementString() {
    assertEquals(
        List.of("echo", "a", "b"), Template.of(List.of("echo")).fill(List.of("a", "b"), 1));
    assertEquals(List.of("echo", "1"), Template.of(List.of("echo", "{#}")).fill(List.of("a"), 1));
    assertEquals(List.of("echo", "{}"), Template.of(List.of("echo", "{}")).fill(List.of("{}"), 1));
  }

  @Test
  void makesAWordOfEachInput() {
    Template template = Template.of(List.of("<{}>", "{}", "{#}"));
    assertEquals(List.of("<a", "b>", "a", "b", "1"), template.fill(List.of("a", "b"), 1));
    assertEquals(List.of("<>", "1"), template.fill(List.of(), 1));
  }

  @Test
  void leavesTheBracesOfOtherLanguagesAlone() {
    assertEquals(
        List.of("${#} ${/} {{.}}", "a"),
        Template.of(List.of("${#} ${/} {{.}}")).fill(List.of("a"), 1));
    assertEquals(
        List.of("{.} {#} a.b"),
        Template.withMarker(List.of("{.} {#} {}"), "{}").fill(List.of("a.b"), 1));
  }

  @Test
  void leavesThePathOfASentFileToThePeer() {
    Template template = Template.of(List.of("cp", "{}", "/out/{#}-{/}"));
    assertEquals(List.of("cp", "{}", "/out/2-a.txt"), template.fillForCopy("/in/a.txt", 2));
    assertThrows(CliException.class, () -> template.fillForCopy("/in/{}.txt", 2));
  }
}
