package dev.mesh.cli.demo.shop;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.mesh.client.RemoteDecisions;
import dev.mesh.client.RemoteMesh;
import dev.mesh.json.MeshJson;
import dev.mesh.protocols.Bytes;
import dev.mesh.task.Task;
import dev.mesh.wire.DecisionJson;
import dev.mesh.workflow.Kind;
import dev.mesh.workflow.Steps;
import dev.mesh.workflow.Workflows;
import java.time.Instant;
import java.util.List;
import java.util.Optional;

/**
 * The decisions that change prices. An offer needs two of three votes. The agent always approves,
 * and the margin check approves only a small discount, so the user decides on a large one.
 */
record Offers(RemoteMesh mesh, ShopData data) {
  static final Kind<Void, String> KIND = Kind.workflow("offer", Void.class, String.class);

  private static final Kind<Approval, Offer> APPROVED =
      Kind.workflow("decision.price", Approval.class, Offer.class);
  private static final String MARGIN_CHECK = "margin-check";
  private static final int MAX_SAFE_DISCOUNT_PERCENT = 20;
  private static final List<Integer> DISCOUNTS_PERCENT = List.of(5, 10, 30);
  private static final List<Article> ARTICLES =
      List.of(
          new Article("teapot", 2400),
          new Article("mug", 900),
          new Article("kettle", 3900),
          new Article("green-tea", 600),
          new Article("strainer", 400));

  private record Article(String name, int listCents) {}

  record Offer(String article, int cents) {}

  /** The part of an approved decision that its handler needs. */
  record Approval(String id, String body) {}

  static String article(long number) {
    return articleAt(number).name();
  }

  private static Article articleAt(long number) {
    return ARTICLES.get((int) (number % ARTICLES.size()));
  }

  void register(Workflows workflows) {
    workflows.handle(KIND, (none, steps) -> offer(steps));
    workflows.handle(APPROVED, this::apply);
  }

  void putListPrices() {
    ARTICLES.forEach(article -> data.setPrice(article.name(), article.listCents()));
  }

  /** Proposes the next offer, and returns the decision's id. */
  private String offer(Steps steps) throws Exception {
    long number = steps.step("number", Long.class, () -> data.count("offers"));
    Article article = articleAt(number);
    int discount = DISCOUNTS_PERCENT.get((int) (number % DISCOUNTS_PERCENT.size()));
    String id = "offer-" + number;
    Offer offer = new Offer(article.name(), article.listCents() * (100 - discount) / 100);
    steps.step("propose", () -> propose(id, offer));
    steps.step("check-margin", () -> vote(id, discount <= MAX_SAFE_DISCOUNT_PERCENT));
    return id;
  }

  private void propose(String id, Offer offer) {
    new RemoteDecisions(mesh.client())
        .propose(
            new DecisionJson.Proposal(
                Optional.of(id),
                Optional.of("price"),
                Bytes.wrap(MeshJson.write(offer)),
                List.of(MARGIN_CHECK, ScriptedAgent.NAME, "you"),
                Optional.empty(),
                Optional.of("3m"),
                Optional.empty()));
  }

  private void vote(String id, boolean approves) {
    new RemoteDecisions(mesh.client()).vote(id, Optional.of(MARGIN_CHECK), approves);
  }

  private Offer apply(Approval approval, Steps steps) throws Exception {
    Offer offer = MeshJson.read(approval.body().getBytes(UTF_8), Offer.class);
    steps.step("set-price", () -> data.setPrice(offer.article(), offer.cents()));
    Instant changed = steps.now();
    Task edit = ScriptedAgent.edit("catalogue/%s.txt".formatted(offer.article()));
    steps.step(
        "update-catalogue",
        () ->
            mesh.submit(
                edit.id("catalogue-" + approval.id()).deadline(changed.plus(Shop.LIFETIME))));
    return offer;
  }
}
