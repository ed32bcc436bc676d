package dev.mesh.multijvm.support;

import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.Assertions.assertTrue;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import dev.mesh.testkit.TestPeer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.stream.Stream;
import org.openqa.selenium.Alert;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.ChromeDriver;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.interactions.Actions;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;

/**
 * A headless Chromium that is used by keyboard alone. Its screenshots go to {@code
 * target/screenshots}.
 */
public final class Browser implements AutoCloseable {
  private static final int MAX_TABS = 200;

  private final ChromeDriver driver;

  /** Starts the browser, or skips the test if there is none. */
  public Browser() {
    Optional<Path> chromium =
        Stream.of("chromium", "chromium-browser", "google-chrome")
            .flatMap(it -> Programs.find(it).stream())
            .findFirst();
    Optional<Path> chromedriver = Programs.find("chromedriver");
    if (chromium.isEmpty() || chromedriver.isEmpty()) {
      String why = "The page is not tested, because chromium or chromedriver is not on the PATH.";
      System.err.println(why);
      assumeTrue(false, why);
    }
    ChromeOptions options = new ChromeOptions();
    options.setBinary(chromium.orElseThrow().toFile()).setAcceptInsecureCerts(true);
    options.addArguments(
        "--headless",
        "--disable-gpu",
        "--disable-dev-shm-usage",
        "--disable-background-networking",
        "--disable-component-update");
    if (System.getProperty("user.name").equals("root")) {
      options.addArguments("--no-sandbox");
    }
    driver =
        new ChromeDriver(
            new ChromeDriverService.Builder()
                .usingDriverExecutable(chromedriver.orElseThrow().toFile())
                .build(),
            options);
  }

  public void open(String url) {
    driver.get(url);
  }

  public String url() {
    return driver.getCurrentUrl();
  }

  public String text() {
    return (String) driver.executeScript("return document.body.innerText");
  }

  /** Presses a button, and returns the text of the file that the browser then saves. */
  public String download(String label, String name) throws IOException {
    Path folder = Files.createDirectories(Path.of("target", "downloads")).toAbsolutePath();
    Path file = folder.resolve(name);
    Files.deleteIfExists(file);
    driver.executeCdpCommand(
        "Browser.setDownloadBehavior",
        Map.of("behavior", "allow", "downloadPath", folder.toString()));
    press(label);
    await().atMost(TestPeer.TIMEOUT).until(() -> file.toFile().length() > 0);
    return Files.readString(file);
  }

  /** Waits until the page shows all these texts. */
  public void awaitText(String... parts) {
    await(List.of(parts).toString())
        .atMost(TestPeer.TIMEOUT)
        .pollInSameThread()
        .until(this::text, text -> Stream.of(parts).allMatch(text::contains));
  }

  /** Reaches a link or a button with the Tab key, and presses Enter. */
  public void press(String label) {
    for (int tabs = 0;
        !label.equals(driver.executeScript("return document.activeElement.textContent"));
        tabs++) {
      assertTrue(tabs < MAX_TABS, "the keyboard does not reach " + label);
      new Actions(driver).sendKeys(Keys.TAB).perform();
    }
    new Actions(driver).sendKeys(Keys.ENTER).perform();
  }

  public void enter(String field, String text) {
    driver.findElement(By.name(field)).sendKeys(text, Keys.ENTER);
  }

  /** Runs a script in the page, and waits for the promise that it returns. */
  public void run(String script) {
    driver.executeScript(script);
  }

  /** Works like {@link #run}, and returns the script's result as text. */
  public String evaluate(String script) {
    return String.valueOf(driver.executeScript(script));
  }

  /** Closes the browser's dialog without agreeing, and returns its question. */
  public String dismiss() {
    Alert dialog =
        await()
            .atMost(TestPeer.TIMEOUT)
            .pollInSameThread()
            .ignoreExceptions()
            .until(() -> driver.switchTo().alert(), Objects::nonNull);
    String question = dialog.getText();
    dialog.dismiss();
    return question;
  }

  public void confirm() {
    await()
        .atMost(TestPeer.TIMEOUT)
        .pollInSameThread()
        .ignoreExceptions()
        .untilAsserted(() -> driver.switchTo().alert().accept());
  }

  /**
   * Takes a narrow dark screenshot and a wide light one, and checks that the page fits both widths.
   */
  public void takeScreenshots(String name) throws IOException {
    takeScreenshots(name, 380, "dark");
    takeScreenshots(name, 1280, "light");
  }

  private void takeScreenshots(String name, int width, String scheme) throws IOException {
    driver.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", 900, "deviceScaleFactor", 1, "mobile", false));
    driver.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
    Path folder = Files.createDirectories(Path.of("target", "screenshots"));
    Files.write(
        folder.resolve(name + "-" + scheme + ".png"), driver.getScreenshotAs(OutputType.BYTES));
    assertTrue(
        (Long) driver.executeScript("return document.documentElement.scrollWidth") <= width,
        name + " is wider than " + width);
  }

  /**
   * Returns the errors of scripts, failed requests, and attempts to load anything from elsewhere.
   */
  public List<String> errors() {
    return driver.manage().logs().get(LogType.BROWSER).getAll().stream()
        .map(LogEntry::getMessage)
        .toList();
  }

  @Override
  public void close() {
    driver.quit();
  }
}
