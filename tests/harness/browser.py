"""Debian's Chromium, headless, showing a server's console."""

import contextlib
import shutil

from playwright.sync_api import expect, sync_playwright

from harness.waiting import DEADLINE_S, wait_until

WAIT_MS = DEADLINE_S * 1000
# A name that the browser resolves to this machine: a page there has no WebCrypto, like one on plain HTTP in a network.
NETWORK_NAME = "stator.test"
FLAGS = [
    "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking", "--disable-component-update",
    "--disable-sync", "--no-proxy-server",
    f"--host-resolver-rules=MAP {NETWORK_NAME} 127.0.0.1, MAP localhost 127.0.0.1, MAP * ~NOTFOUND, EXCLUDE 127.0.0.1",
]


@contextlib.contextmanager
def chromium():
    program = shutil.which("chromium-headless-shell")  # The full browser spends CPU time on a window for each page.
    assert program, "chromium-headless-shell is not on the PATH: deploy/install test installs it"
    expect.set_options(timeout=WAIT_MS)
    with sync_playwright() as playwright, contextlib.closing(playwright.chromium.launch(executable_path=program, args=FLAGS)) as one:
        yield one


@contextlib.contextmanager
def console_tab(browser, **options):
    """A Console that must have had no error by the time it is closed."""
    tab = Console(browser, **options)
    yield tab
    # The page keeps polling. A handler that the close interrupts would raise its error in the next test.
    tab.page.unroute_all(behavior="ignoreErrors")
    tab.page.close()
    assert tab.errors == [], tab.errors


class Console:
    """One tab. `errors` has its uncaught exceptions and what its Content-Security-Policy refused."""

    def __init__(self, browser, **options):
        self.page = browser.new_page(**({"viewport": {"width": 1360, "height": 900}} | options))
        self.page.set_default_timeout(WAIT_MS)
        self.errors = []
        self.page.on("pageerror", lambda error: self.errors.append(str(error)))
        self.page.on("console", lambda line: "Content Security Policy" in line.text and self.errors.append(line.text))

    def open(self, admin, view=""):
        self.page.goto(f"{admin}/console#/{view}")

    def enter_token(self, path):
        self.page.get_by_label("Admin token").fill(path.read_text().strip())
        self.press("Open the console")

    def follow(self, link):
        """A click returns before the console has handled it. Until then, a locator would find the elements of the previous view."""
        self.page.evaluate("() => { onhashchange = () => { window.handledHash = location.hash; }; onhashchange(); }")
        self.page.get_by_role("link", name=link, exact=True).first.click()
        wait_until(lambda: self.page.evaluate("window.handledHash === location.hash"), f"the link {link} is followed")

    def card(self, title):
        return self.page.get_by_role("region", name=title, exact=True)

    def press(self, button):
        self.page.get_by_role("button", name=button, exact=True).first.click()

    def run(self, statement):
        editor = self.page.get_by_label("Statement")
        editor.fill(statement)
        editor.press("Control+Enter")

    def sign_in(self, key):
        self.press("Sign in")
        self.page.get_by_label("Access key ID").fill(key["AccessKeyId"])
        self.page.get_by_label("Secret access key").fill(key["SecretAccessKey"])
        self.page.keyboard.press("Enter")

    def memory(self):
        """Bytes of JavaScript objects, and nodes, that are alive."""
        session = self.page.context.new_cdp_session(self.page)
        session.send("HeapProfiler.collectGarbage")
        return session.send("Runtime.getHeapUsage")["usedSize"], session.send("Memory.getDOMCounters")["nodes"]
