package dev.mesh.recorded;

import static dev.mesh.recorded.RecordedCalls.end;
import static dev.mesh.recorded.RecordedCalls.kind;

import dev.mesh.recorded.RecordedWorkflows.Registry;
import dev.mesh.recorded.RecordedWorkflows.Witness;
import dev.mesh.task.steps.Pending;
import dev.mesh.workflow.Steps;
import java.io.IOException;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The recorded workflows whose calls of one name come in another order in a later run. */
final class RecordedNamesakes {
  // The library knows these types of JPA and Hibernate by their simple names.

  @Retention(RetentionPolicy.RUNTIME)
  @interface Id {}

  @Retention(RetentionPolicy.RUNTIME)
  @interface Embeddable {}

  interface HibernateProxy {
    LazyInitializer getHibernateLazyInitializer();
  }

  interface LazyInitializer {
    Object getInternalIdentifier();
  }

  /** Has a time that differs in each run, and does not count. */
  record Guest(String name, Instant seen) {}

  static final class Customer {
    String id = "";
  }

  @Embeddable
  static final class BookingKey {
    String guest = "";
  }

  static final class Booking {
    @Id BookingKey key = new BookingKey();
  }

  static final class LazyCustomer implements HibernateProxy {
    String hidden = "";

    @Override
    public LazyInitializer getHibernateLazyInitializer() {
      return () -> hidden;
    }
  }

  static final class Name {
    private final String text;

    Name(String text) {
      this.text = text;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof Name name && name.text.equals(text);
    }

    @Override
    public int hashCode() {
      return text.hashCode();
    }
  }

  private final Witness witness;

  RecordedNamesakes(Witness witness) {
    this.witness = witness;
  }

  void register(Registry registry) {
    registry.handle(kind("namesakes"), this::namesakes);
    registry.handle(kind("rounds"), (_, steps) -> poll(steps, guests(steps.attempt() % 2 == 0)));
    registry.handle(
        kind("strict-rounds").strict(), (_, steps) -> poll(steps, guests(steps.attempt() > 3)));
  }

  static List<String> guests(boolean isReversed) {
    return isReversed ? List.of("bob", "ada") : List.of("ada", "bob");
  }

  private String namesakes(String unused, Steps steps) throws Exception {
    List<String> names = guests(steps.attempt() > 1);
    List<Object> seen = new ArrayList<>();
    for (String name : names) {
      seen.addAll(List.of(name, withValues(steps, name), withEntities(steps, name)));
    }
    String credential = "credential " + steps.attempt();
    seen.add(steps.step("fresh", String.class, () -> credential));
    List<Pending<String>> children = new ArrayList<>();
    for (String name : names) {
      children.add(steps.start("child", kind("echo").task(name)));
    }
    return end(steps, seen, steps.all(children));
  }

  private List<String> withValues(Steps steps, String name) throws Exception {
    Guest guest = new Guest(name, Instant.ofEpochSecond(steps.attempt()));
    Map.Entry<String, Integer> entry = Map.entry(name, steps.attempt());
    List<String> page = List.of("page " + steps.attempt(), name);
    int index = page.indexOf(name);
    Name equal = new Name(name);
    return List.of(
        steps.step("text", String.class, () -> work("text", name)),
        steps.step("record", String.class, guest::name),
        steps.step("entry", String.class, entry::getKey),
        steps.step("indexed", String.class, () -> page.get(index)),
        steps.step("equal", String.class, () -> equal.text));
  }

  private static List<String> withEntities(Steps steps, String name) throws Exception {
    Customer customer = new Customer();
    customer.id = name;
    Booking booking = new Booking();
    booking.key.guest = name;
    LazyCustomer proxy = new LazyCustomer();
    proxy.hidden = name;
    return List.of(
        steps.step("entity", String.class, () -> customer.id),
        steps.step("composite", String.class, () -> booking.key.guest),
        steps.step("proxy", String.class, () -> proxy.hidden));
  }

  private String poll(Steps steps, List<String> hosts) throws Exception {
    List<String> seen = new ArrayList<>();
    for (String host : hosts) {
      seen.add(steps.step("poll", String.class, () -> work("poll", host)));
      steps.sleep(RecordedCalls.BRIEF);
    }
    return end(steps, hosts, seen);
  }

  private String work(String step, String result) throws IOException {
    witness.work(step);
    return result;
  }
}
