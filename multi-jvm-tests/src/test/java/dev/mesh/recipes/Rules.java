package dev.mesh.recipes;

import dev.mesh.workflow.Signal;
import dev.mesh.workflow.Steps;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.Semaphore;

/** The programs of the page "The five rules": a wrong one and a right one for each rule. */
record Rules(Shop shop, Semaphore mailers) {
  static final Signal<String> ADDRESS = Signal.of("address", String.class);

  interface Shop {
    void mail(String text);

    String reserve();

    void charge(String key);

    String[] customers();
  }

  String drawsOutsideAStep(Steps steps) throws Exception {
    UUID code = UUID.randomUUID();
    steps.step("mail", () -> shop.mail("your code is " + code));
    steps.sleep(Duration.ofDays(1));
    return code.toString();
  }

  String drawsInAStep(Steps steps) throws Exception {
    UUID code = steps.uuid();
    steps.step("mail", () -> shop.mail("your code is " + code));
    steps.sleep(Duration.ofDays(1));
    return code.toString();
  }

  String changesMemoryInAStep(Steps steps) throws Exception {
    Map<String, String> order = new HashMap<>();
    steps.step("reserve", () -> order.put("seat", shop.reserve()));
    steps.sleep(Duration.ofDays(1));
    return "seat " + order.get("seat");
  }

  String returnsFromAStep(Steps steps) throws Exception {
    Map<String, String> order = new HashMap<>();
    order.put("seat", steps.step("reserve", String.class, shop::reserve));
    steps.sleep(Duration.ofDays(1));
    return "seat " + order.get("seat");
  }

  String chargesUnderTheTasksId(int month, Steps steps) throws Exception {
    steps.step("charge", () -> shop.charge(steps.id()));
    steps.sleep(Duration.ofDays(30));
    return month == 3 ? "paid" : steps.continueAsNew(month + 1);
  }

  String chargesUnderTheStepsKey(int month, Steps steps) throws Exception {
    steps.step("charge", () -> shop.charge(steps.idempotencyKey()));
    steps.sleep(Duration.ofDays(30));
    return month == 3 ? "paid" : steps.continueAsNew(month + 1);
  }

  String repeatsAName(Steps steps) throws Exception {
    for (String address : steps.step("list", String[].class, shop::customers)) {
      steps.step("mail", () -> shop.mail("news for " + address));
    }
    return "sent";
  }

  String addsIds(Steps steps) throws Exception {
    for (String address : steps.step("list", String[].class, shop::customers)) {
      steps.withId(address).step("mail", () -> shop.mail("news for " + address));
    }
    return "sent";
  }

  String holdsAPermitAcrossAWait(Steps steps) throws Exception {
    mailers.acquire();
    String address = steps.signal(ADDRESS);
    steps.step("mail", () -> shop.mail("news for " + address));
    mailers.release();
    return "sent";
  }

  String holdsAPermitInAStep(Steps steps) throws Exception {
    String address = steps.signal(ADDRESS);
    steps.step(
        "mail",
        () -> {
          mailers.acquire();
          try {
            shop.mail("news for " + address);
          } finally {
            mailers.release();
          }
        });
    return "sent";
  }
}
