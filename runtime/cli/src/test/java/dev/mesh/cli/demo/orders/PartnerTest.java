package dev.mesh.cli.demo.orders;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertThrows;

import dev.mesh.task.PermanentFailure;
import java.net.http.HttpClient;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** The scene trusts the partners' books, so these books must show a second charge. */
class PartnerTest {
  private final Partner bank = new Partner(it -> it.order().equals("declined"), any -> {});
  private final PartnerClient client =
      new PartnerClient(HttpClient.newHttpClient(), bank.url(), "a");

  @AfterEach
  void close() {
    bank.close();
  }

  @Test
  void booksOnceForEachKey() throws Exception {
    client.book("first", "order", 5);
    client.book("first", "order", 5);
    assertEquals(Map.of("order", 5), bank.standing());
    assertEquals(List.of(new Booking("order", 5, "a")), bank.repeats());
    client.book("second", "order", 5);
    assertEquals(Map.of("order", 10), bank.standing());
  }

  @Test
  void cancelsABookingThatArrivesLater() throws Exception {
    client.cancel("late");
    client.book("late", "order", 5);
    assertEquals(Map.of(), bank.standing());
    assertEquals(Map.of("order", 5), bank.cancelled());
  }

  @Test
  void booksNothingForADeclinedCard() {
    assertThrows(PermanentFailure.class, () -> client.book("key", "declined", 5));
    assertEquals(Map.of(), bank.standing());
  }
}
