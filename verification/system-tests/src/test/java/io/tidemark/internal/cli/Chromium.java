package io.tidemark.internal.cli;

import static org.junit.jupiter.api.Assertions.assertNotNull;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tidemark.cluster.internal.FreePorts;
import io.tidemark.processes.Polling;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Callable;
import java.util.function.Predicate;
import java.util.logging.Level;
import org.awaitility.core.ConditionTimeoutException;
import org.openqa.selenium.By;
import org.openqa.selenium.Keys;
import org.openqa.selenium.OutputType;
import org.openqa.selenium.chrome.AddHasCdp;
import org.openqa.selenium.chrome.ChromeDriverService;
import org.openqa.selenium.chrome.ChromeOptions;
import org.openqa.selenium.chromium.ChromiumDriverCommandExecutor;
import org.openqa.selenium.chromium.HasCdp;
import org.openqa.selenium.logging.LogEntry;
import org.openqa.selenium.logging.LogType;
import org.openqa.selenium.logging.LoggingPreferences;
import org.openqa.selenium.os.ExecutableFinder;
import org.openqa.selenium.remote.RemoteExecuteMethod;
import org.openqa.selenium.remote.RemoteWebDriver;
import org.openqa.selenium.remote.http.ClientConfig;

/**
 * Drives a page in headless Chromium with Selenium, using the {@code chromium} and {@code
 * chromedriver} on the {@code PATH}.
 *
 * <p>Selenium's {@code ChromeDriver} class depends on Selenium Manager, which can download browsers
 * and sends usage statistics. The POM excludes Selenium Manager, so this class uses the more
 * general {@link RemoteWebDriver} instead.
 */
final class Chromium implements AutoCloseable {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final RemoteWebDriver driver;
  private final HasCdp devTools;

  Chromium() {
    ChromeDriverService service =
        new ChromeDriverService.Builder()
            .usingDriverExecutable(findOnPath("chromedriver"))
            .usingPort(FreePorts.find(1).get(0))
            .withLogFile(new File("target", "chromedriver.log"))
            .build();
    AddHasCdp cdp = new AddHasCdp();
    driver =
        new RemoteWebDriver(
            new ChromiumDriverCommandExecutor(
                service, cdp.getAdditionalCommands(), ClientConfig.defaultConfig()),
            options());
    devTools = cdp.getImplementation(driver.getCapabilities(), new RemoteExecuteMethod(driver));
  }

  private static ChromeOptions options() {
    ChromeOptions options = new ChromeOptions();
    options.setBinary(findOnPath("chromium"));
    options.addArguments(
        "--headless",
        "--disable-gpu",
        "--disable-quic",
        "--disable-dev-shm-usage",
        "--disable-background-networking",
        "--disable-component-update",
        "--no-proxy-server",
        "--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1");
    if (System.getProperty("user.name").equals("root")) {
      // Chromium refuses to start as root while its sandbox is enabled.
      options.addArguments("--no-sandbox");
    }
    // The certificate of a test's own proxy has an authority that only the test knows.
    options.setAcceptInsecureCerts(true);
    LoggingPreferences logs = new LoggingPreferences();
    logs.enable(LogType.BROWSER, Level.SEVERE);
    logs.enable(LogType.PERFORMANCE, Level.ALL);
    options.setCapability(ChromeOptions.LOGGING_PREFS, logs);
    return options;
  }

  private static File findOnPath(String program) {
    String path = new ExecutableFinder().find(program);
    assertNotNull(
        path,
        program
            + " is not on the PATH. On Debian, install the packages chromium and chromium-driver.");
    return new File(path);
  }

  void open(String url) {
    driver.get(url);
  }

  void back() {
    driver.navigate().back();
  }

  /** Emulates a screen of this size, with the color scheme "light" or "dark". */
  void screen(int width, int height, String scheme) {
    devTools.executeCdpCommand(
        "Emulation.setDeviceMetricsOverride",
        Map.of("width", width, "height", height, "deviceScaleFactor", 1, "mobile", false));
    devTools.executeCdpCommand(
        "Emulation.setEmulatedMedia",
        Map.of("features", List.of(Map.of("name", "prefers-color-scheme", "value", scheme))));
  }

  String evaluate(String expression) {
    return String.valueOf(driver.executeScript("return " + expression));
  }

  /** Waits until the element contains the text. */
  void await(String selector, String text) {
    until(
        "'" + text + "' in " + selector,
        () -> evaluate("document.querySelector('" + selector + "')?.innerText"),
        it -> it.contains(text));
  }

  void awaitTrue(String expression) {
    until(expression, () -> evaluate(expression), "true"::equals);
  }

  /** Waits for a condition, and fails with the text of the whole page if it is not met. */
  private <T> void until(String what, Callable<T> source, Predicate<T> condition) {
    try {
      Polling.await(what, TIMEOUT).pollInterval(Duration.ofMillis(100)).until(source, condition);
    } catch (ConditionTimeoutException e) {
      throw new AssertionError(
          "Waited in vain for " + what + " on this page:\n" + evaluate("document.body.innerText"),
          e);
    }
  }

  /** Returns the names in the first column of the tables in an element. */
  List<String> rows(String selector) {
    return evaluate(
            "[...document.querySelectorAll('%s td:first-child a')].map(it => it.textContent).join('\\n')"
                .formatted(selector))
        .lines()
        .toList();
  }

  /** Waits until the table in an element has exactly these rows. */
  void awaitRows(String selector, String... names) {
    until("the rows " + List.of(names), () -> rows(selector), List.of(names)::equals);
  }

  /** Waits until the table in an element begins with these rows. */
  void awaitFirstRows(String selector, String... names) {
    until(
        "the first rows " + List.of(names),
        () -> rows(selector).stream().limit(names.length).toList(),
        List.of(names)::equals);
  }

  /** Returns the visible texts in an element that have the dashboard's colour for "healthy". */
  List<String> greenTexts(String selector) {
    return evaluate(
            """
            [...document.querySelectorAll('%s :is(.pill, #sign)')]
              .filter(it => it.checkVisibility() && getComputedStyle(it).getPropertyValue('--tone')
                  === getComputedStyle(document.body).getPropertyValue('--good'))
              .map(it => it.textContent).join('\\n')\
            """
                .formatted(selector))
        .lines()
        .toList();
  }

  /** Types over the text of an input field. */
  void replaceText(String selector, String text) {
    type(selector, Keys.chord(Keys.CONTROL, "a"), text);
  }

  /** Waits until the element is visible, and then sends the keys to it. */
  void type(String selector, CharSequence... keys) {
    awaitTrue("document.querySelector(\"" + selector + "\")?.checkVisibility()");
    driver.findElement(By.cssSelector(selector)).sendKeys(keys);
  }

  void screenshot(String name) throws IOException {
    Files.write(Path.of("target", name + ".png"), driver.getScreenshotAs(OutputType.BYTES));
  }

  /** Saves the page as a phone and as a desktop show it, in both themes. */
  void screenshots(String name) throws IOException {
    for (int width : List.of(390, 1280)) {
      screen(width, 600, "light");
      int height = Integer.parseInt(evaluate("Math.min(2400, document.body.offsetHeight + 8)"));
      for (String scheme : List.of("dark", "light")) {
        screen(width, height, scheme);
        screenshot("dashboard-" + name + "-" + width + "-" + scheme);
      }
    }
  }

  /** Returns script errors, and everything that the content security policy has blocked. */
  List<String> errors() {
    return messagesOf(LogType.BROWSER);
  }

  /** Returns the {@code host:port} of every server to which the page has sent a request. */
  Set<String> servers() throws IOException {
    ObjectMapper json = new ObjectMapper();
    Set<String> servers = new TreeSet<>();
    for (String message : messagesOf(LogType.PERFORMANCE)) {
      String url = json.readTree(message).at("/message/params/request/url").asText();
      if (url.startsWith("http")) {
        servers.add(URI.create(url).getHost() + ":" + URI.create(url).getPort());
      }
    }
    return servers;
  }

  private List<String> messagesOf(String logType) {
    return driver.manage().logs().get(logType).getAll().stream().map(LogEntry::getMessage).toList();
  }

  /** Stops both the browser and {@code chromedriver}. */
  @Override
  public void close() {
    driver.quit();
  }
}
