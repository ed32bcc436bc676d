package dev.mesh.task.failure;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.junit.jupiter.api.Assertions.assertTrue;

import java.io.IOException;
import org.junit.jupiter.api.Test;

class StackTextTest {
  @Test
  void theRootCauseAndItsFrameSurviveALongChainWithLongMessages() {
    Throwable failure = new IOException("the root");
    for (int i = 0; i < 15; i++) {
      failure = new IllegalStateException("\ud83d\ude00".repeat(2_000), failure);
    }
    String text = StackText.of(failure, 4_096);

    assertTrue(text.getBytes(UTF_8).length <= 4_096);
    assertTrue(text.matches("(?s).*IOException: the root\n\tat \\S*StackTextTest.*"), text);
  }
}
