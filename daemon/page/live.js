// Keeps the status page current: it requests the same page again and again, and replaces the live parts that have changed.
//
// It holds no connection open, because a browser has only six for all tabs. The page counts as current only for as long as the daemon's
// own report is recent, so a request that never returns cannot leave it green.
"use strict";

(() => {
  const PAUSE = 3000;   // ms from a response to the next request
  const TIMEOUT = 8000; // of a request
  const STALE = 9000;   // the age of the report at which the page is out of date
  const indicator = document.getElementById("live");
  const announcer = document.getElementById("announcer");
  const root = document.documentElement;
  const liveParts = (page) => [...page.querySelectorAll("[data-live]")];
  const served = new Map(liveParts(document).map((part) => [part.id, part.outerHTML]));
  let reportTime = null, confirmed = 0, timer = null, expiry = null, running = null;

  root.classList.add("scripted"); // shows what needs JavaScript

  const commandBox = (text) => {
    const box = Object.assign(document.createElement("span"), { className: "command" });
    const button = Object.assign(document.createElement("button"), { type: "button", className: "copy", textContent: "Copy" });
    button.dataset.key = text;
    box.append(Object.assign(document.createElement("code"), { textContent: text }), button);
    return box;
  };

  const markStale = () => {
    if (document.getElementById("lost")) return;
    root.classList.add("stale");
    indicator.textContent = "out of date";
    indicator.classList.remove("on");
    const banner = Object.assign(document.createElement("p"), { id: "lost", className: "lost" });
    banner.setAttribute("role", "alert");
    banner.append(`No contact since ${reportTime.slice(11, 16)} UTC. This page is out of date. On the name server, run: `,
                  commandBox("systemctl status fairwayd"));
    document.body.prepend(banner);
    document.title = "? No contact - Fairway";
    document.getElementById("icon")?.remove(); // it showed a state that is unknown now
  };

  // A timer does not run while the computer sleeps, so the age is taken from the clock.
  const checkAge = () => {
    clearTimeout(expiry);
    const left = confirmed + STALE - Date.now();
    if (left <= 0) markStale();
    else expiry = setTimeout(checkAge, Math.min(left, 1000));
  };

  // Returns whether the page has a new and recent report. A cache or a daemon that hangs repeats an old one.
  const confirm = (page, requested) => {
    const stamp = page.querySelector("#at time");
    const isNew = stamp.dateTime !== reportTime;
    reportTime = stamp.dateTime;
    if (isNew) confirmed = requested - Number(stamp.dataset.age);
    checkAge();
    if (!isNew || Date.now() - confirmed >= STALE) return false;
    root.classList.remove("stale");
    indicator.textContent = "live";
    indicator.classList.add("on");
    document.getElementById("lost")?.remove();
    return true;
  };

  // What is replaced stays as its reader left it: what is unfolded, how far it is scrolled, where the keyboard is.
  const keyOf = (element) => element.getAttribute("href") || (element.matches("summary") ? element.parentElement : element).dataset.key;

  const replace = (part, next) => {
    const focused = part.contains(document.activeElement) ? keyOf(document.activeElement) : null;
    const scrolled = [...part.querySelectorAll(".wide")].map((box) => box.scrollLeft);
    const unfolded = new Set([...part.querySelectorAll("details[open]")].map(keyOf));
    next.querySelectorAll("details").forEach((one) => { one.open = unfolded.has(keyOf(one)); });
    part.replaceWith(next);
    next.querySelectorAll(".wide").forEach((box, i) => { box.scrollLeft = scrolled[i] || 0; });
    if (focused) [...next.querySelectorAll("a, button, summary")].find((one) => keyOf(one) === focused)?.focus({ preventScroll: true });
  };

  const news = (page) => [page.querySelector(".headline h1"), page.querySelector(".timeline .what")].map((one) => one?.textContent);

  const show = (page) => {
    const before = news(document), changed = news(page).filter((text, i) => text && text !== before[i]);
    if (changed.length > 0) announcer.textContent = changed.join(" ");
    document.title = page.title;
    const icon = page.getElementById("icon"), shown = document.getElementById("icon");
    if (!shown) document.head.append(icon);
    else if (shown.getAttribute("href") !== icon.getAttribute("href")) shown.replaceWith(icon);
    const parts = liveParts(page);
    // A service that is removed or added has a page with other parts.
    const isOtherPage = parts.map((part) => part.id).join() !== [...served.keys()].join();
    if (isOtherPage) served.clear();
    for (const part of parts) {
      const html = part.outerHTML;
      if (!isOtherPage && served.get(part.id) !== html) replace(document.getElementById(part.id), part);
      served.set(part.id, html);
    }
    if (isOtherPage) ["main", "at"].forEach((id) => replace(document.getElementById(id), page.getElementById(id)));
  };

  // The daemon sends the transitions of an entry only while it is open.
  const pageUrl = () => {
    const url = new URL(location.href);
    const open = [...document.querySelectorAll("details[data-lazy][open]")].map(keyOf);
    url.searchParams.delete("open");
    if (open.length > 0) url.searchParams.set("open", open.join(","));
    return url;
  };

  const refresh = async () => {
    clearTimeout(timer);
    running?.abort();
    const request = running = new AbortController(), requested = Date.now();
    const limit = setTimeout(() => request.abort(), TIMEOUT);
    try {
      const reply = await fetch(pageUrl(), { headers: { Accept: "text/html" }, cache: "no-store", signal: request.signal });
      const page = new DOMParser().parseFromString(await reply.text(), "text/html");
      if (!page.querySelector("#at time[data-age]")) throw new Error("This is the page of a proxy.");
      const isCurrent = confirm(page, requested);
      if (isCurrent || !root.classList.contains("stale")) show(page);
    } catch {
      if (request === running) markStale();
    }
    clearTimeout(limit);
    if (request === running) timer = setTimeout(refresh, PAUSE);
  };

  // Without TLS a browser gives the clipboard to nobody, and copies what is selected.
  const copy = async (text, source) => {
    try {
      await navigator.clipboard.writeText(text);
    } catch {
      getSelection().selectAllChildren(source);
      document.execCommand("copy");
    }
  };

  document.addEventListener("click", async (event) => {
    if (event.target.closest("details[data-lazy]:not([open]) > summary")) {
      clearTimeout(timer);
      timer = setTimeout(refresh, 50); // after it has opened
    }
    const button = event.target.closest("button.copy");
    if (!button) return;
    await copy(button.dataset.key, button.previousElementSibling);
    button.textContent = "Copied";
    announcer.textContent = "Copied";
    setTimeout(() => { button.textContent = "Copy"; }, 2000);
  });

  const resume = () => {
    checkAge();
    refresh();
  };
  document.addEventListener("visibilitychange", () => { if (!document.hidden) resume(); });
  // After Back, the browser restores what was last typed, and the list is that of the URL.
  addEventListener("pageshow", (event) => {
    if (!event.persisted) return;
    document.querySelectorAll("form").forEach((form) => form.reset());
    resume();
  });

  confirm(document, Date.now() - performance.now() + (performance.getEntriesByType("navigation")[0]?.responseStart ?? 0));
  timer = setTimeout(refresh, PAUSE);
})();
