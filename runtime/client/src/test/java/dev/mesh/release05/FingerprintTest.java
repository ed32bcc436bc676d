package dev.mesh.release05;

import static org.junit.jupiter.api.Assertions.assertEquals;
import static org.junit.jupiter.api.Assertions.assertNotEquals;

import dev.mesh.protocols.Bytes;
import dev.mesh.task.TaskMetadata;
import dev.mesh.task.replay.HandlerRun;
import dev.mesh.task.replay.host.Attempt;
import dev.mesh.task.replay.host.HistoryPage;
import dev.mesh.task.replay.host.RunHost;
import dev.mesh.task.replay.host.RunInput;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;

/** Entities as arguments. The nested types have the names of those of JPA and Hibernate. */
class FingerprintTest {
  @Retention(RetentionPolicy.RUNTIME)
  @interface Id {}

  @Retention(RetentionPolicy.RUNTIME)
  @interface Embeddable {}

  interface LazyInitializer {
    Object getInternalIdentifier();
  }

  interface HibernateProxy {
    LazyInitializer getHibernateLazyInitializer();
  }

  static class Account {
    @Id Object number;
  }

  static final class Invoice {
    long number;

    @Id
    long getNumber() {
      return number;
    }
  }

  @Embeddable
  static final class Iban {
    String digits;
  }

  private static final class LazyAccount extends Account implements HibernateProxy {
    private final LazyInitializer state;

    LazyAccount(Object key) {
      state = () -> key;
    }

    @Override
    public LazyInitializer getHibernateLazyInitializer() {
      return state;
    }
  }

  private static String of(Object argument) {
    Supplier<Object> work = () -> argument;
    return Fingerprint.ofCaptures(work);
  }

  private static Account account(Object number) {
    Account account = new Account();
    account.number = number;
    return account;
  }

  private static Iban iban(String digits) {
    Iban iban = new Iban();
    iban.digits = digits;
    return iban;
  }

  @Test
  void aProxyCountsLikeItsEntity() {
    assertEquals(of(account(1L)), of(new LazyAccount(1L)));
    assertNotEquals(of(new LazyAccount(1L)), of(new LazyAccount(2L)));
  }

  @Test
  void aCompositeKeyCountsByItsFields() {
    assertEquals(of(account(iban("DE1"))), of(new LazyAccount(iban("DE1"))));
    assertNotEquals(of(account(iban("DE1"))), of(account(iban("DE2"))));
  }

  @Test
  void aGetterMayMarkTheKey() {
    Invoice second = new Invoice();
    second.number = 2;
    assertNotEquals(of(new Invoice()), of(second));
  }

  /** Histories of 0.5 have such fingerprints, so the context must keep its field {@code id}. */
  @Test
  void aCapturedContextCountsAsTheIdOfItsTask() {
    RunInput task =
        new RunInput(
            "t",
            "order",
            Bytes.EMPTY,
            1,
            1,
            Optional.empty(),
            TaskMetadata.NONE,
            HistoryPage.EMPTY,
            1_000,
            List.of(),
            Attempt.UNKNOWN);
    Object host =
        Proxy.newProxyInstance(
            RunHost.class.getClassLoader(),
            new Class<?>[] {RunHost.class},
            InvocationHandler::invokeDefault);

    assertEquals(
        Fingerprint.ofCaptures("t"), Fingerprint.ofCaptures(new HandlerRun(task, (RunHost) host)));
  }
}
