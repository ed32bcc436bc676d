package dev.mesh.workflow;

import static org.junit.jupiter.api.Assertions.assertEquals;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Logger;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class HandledKindsTest {
  private static final Logger LOG = Logger.getLogger(Kind.class.getName());

  private final List<Object> warnedOf = new ArrayList<>();

  @BeforeEach
  void listen() {
    LOG.setFilter(line -> warnedOf.add(line.getParameters()[0]));
  }

  @AfterEach
  void stopListening() {
    LOG.setFilter(null);
  }

  private static Kind<Void, Void> handled(String name, int retries) {
    Kind<Void, Void> kind = Kind.of(name, Void.class, Void.class);
    HandledKinds.add(name, new KindHandler<>(kind.retries(retries), (none, steps) -> null));
    return kind;
  }

  @Test
  void warnsOfAPolicyThatTheHandlerDoesNotHave() {
    handled("as-handled", 0).retries(0).task(null);
    handled("without-policy", 0).task(null);
    handled("ignored", 5).retries(0).task(null);

    assertEquals(List.of("ignored"), warnedOf);
  }

  @Test
  void warnsOfTheNameOfABuiltInKind() {
    handled("sha256", 0);

    assertEquals(List.of("sha256"), warnedOf);
  }
}
