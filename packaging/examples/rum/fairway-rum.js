// Times a tiny object in each datacenter and posts the result to the page's own origin.
// See docs/latency.md.
//
//   <script async src="/fairway-rum.js" data-rate="0.05" data-sites="
//       ams=https://ams.example.com/fairway-rum/ping
//       fra=https://fra.example.com/fairway-rum/ping"></script>
(function () {
  "use strict";

  if (!document.currentScript || !window.fetch || !window.AbortController || !window.PerformanceObserver) return;
  const settings = document.currentScript.dataset;
  const rate = Number(settings.rate || 0.05);
  const timeout = Number(settings.timeout || 3000);
  const report = new URL(settings.report || "/fairway-rum/report", location.href);
  const sites = (settings.sites || "").trim().split(/\s+/).map((site) => /^([\w.-]+)=(.+)$/.exec(site));

  function problem() {
    if (sites.length < 2 || sites.includes(null)) return "data-sites needs at least two entries of the form NAME=URL";
    if (!(rate >= 0 && rate <= 1)) return "data-rate must be a number from 0 to 1";
    if (!(timeout > 0)) return "data-timeout must be a number of milliseconds";
    if (report.origin !== location.origin) return "data-report must be on the page's own origin";
    return "";
  }

  // Fetches the object past all caches, and resolves to its Resource Timing entry.
  async function request(address, signal) {
    const url = new URL(address, location.href);
    url.searchParams.set("r", Math.random().toString(36).slice(2));
    let observer;
    // An observer also works when the page has filled the browser's buffer of entries.
    const timing = new Promise((resolve) => {
      observer = new PerformanceObserver((list) => list.getEntriesByName(url.href).forEach(resolve));
      observer.observe({ entryTypes: ["resource"] });
      signal.addEventListener("abort", () => resolve(null));
    });
    try {
      const response = await fetch(url.href, { cache: "no-store", credentials: "omit", redirect: "error", referrerPolicy: "no-referrer", signal });
      await response.arrayBuffer();
      return response.ok ? await timing : null;
    } finally {
      observer.disconnect();
    }
  }

  // Resolves to the round trip in milliseconds, or to null if the site failed.
  async function measure(address) {
    const controller = new AbortController();
    const timer = setTimeout(() => controller.abort(), timeout);
    try {
      // The first request pays for DNS, TCP and TLS.
      const entry = (await request(address, controller.signal)) && (await request(address, controller.signal));
      // Without Timing-Allow-Origin the browser reports zeros.
      return entry && entry.requestStart > 0 ? entry.responseStart - entry.requestStart : null;
    } catch (error) {
      return null;
    } finally {
      clearTimeout(timer);
    }
  }

  async function visit() {
    // Browsers throttle hidden tabs, which distorts the times.
    let hidden = document.hidden;
    document.addEventListener("visibilitychange", () => { hidden = true; });
    const results = [];
    // One site at a time, so that they do not compete, and in random order, so that none is always first.
    while (sites.length > 0 && !hidden) {
      const [, name, address] = sites.splice(Math.floor(Math.random() * sites.length), 1)[0];
      const ms = await measure(address);
      if (ms !== null && !hidden) results.push(name + "=" + ms.toFixed(1));
    }
    if (results.length < 2) return;
    report.search = results.join("&");
    await fetch(report.href, { method: "POST", mode: "same-origin", credentials: "omit", referrerPolicy: "no-referrer", keepalive: true });
  }

  const start = () => setTimeout(() => visit().catch(() => {}), 0);
  if (problem()) console.error("fairway-rum: " + problem());
  else if (Math.random() >= rate) return;
  else if (document.readyState === "complete") start();
  else window.addEventListener("load", start, { once: true });
})();
