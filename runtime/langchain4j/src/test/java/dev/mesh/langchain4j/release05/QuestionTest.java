package dev.mesh.langchain4j.release05;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import java.util.LinkedHashSet;
import java.util.List;
import org.junit.jupiter.api.Test;

class QuestionTest {
  record Call(String tool, String arguments) {}

  @Test
  void aQuestionIgnoresTheOrderOfSetsOnly() {
    List<String> one = List.of("a", "b");
    List<String> other = List.of("b", "a");

    assertEquals(
        Question.hashOf(new LinkedHashSet<>(one)), Question.hashOf(new LinkedHashSet<>(other)));
    assertNotEquals(Question.hashOf(one), Question.hashOf(other));
    assertNotEquals(Question.hashOf(new Call("a", "b")), Question.hashOf(new Call("b", "a")));
  }
}
