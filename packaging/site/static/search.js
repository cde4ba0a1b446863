// Searches SECTIONS, which conf.py writes. Sphinx's own search finds only whole pages, ignores how often a word occurs, and shows no
// excerpts in a site that is opened from files.
"use strict";

const STOP_WORDS = new Set("a an and are can do does for how i in is it my of or the to what which with".split(" "));
const MAX_RESULTS = 30;

// A key such as max_lag, or an option such as --dry-run, is one word.
const wordsOf = (text) => text.toLowerCase().match(/[a-z0-9]+(?:[_-][a-z0-9]+)*/g) || [];
const stem = (word) => word.replace(/ies$/, "y").replace(/(?<=...)(?:ing|ed|al|(?<!s)s)$/, "").replace(/(?<=...)e$/, "");
const termsOf = (text) => wordsOf(text).filter((word) => !STOP_WORDS.has(word)).map(stem);
const occurrences = (terms, term) => terms.filter((other) => other === term || other.split(/[_-]/).map(stem).includes(term)).length;

// Puts the entry of an alarm first if the query is the message that it quotes. Words in capitals stand for names and times.
function quoteBonus(section, wanted) {
  const fixed = termsOf((section.text.match(/^Text: "(.*)"$/m)?.[1] ?? "").replace(/[A-Z]{3,}/g, ""));
  const found = fixed.filter((term) => wanted.includes(term)).length;
  return found >= 2 && found >= 0.8 * fixed.length ? 100 * found : 0;
}

// BM25 with its usual constants, and a bonus for a term in a heading or in the first sentence, and for the whole query as a phrase.
function search(query) {
  const wanted = termsOf(query);
  const phrase = wanted.join(" ");
  const sections = SECTIONS.map((section) => {
    const title = termsOf(section.title), page = termsOf(section.page), text = [...title, ...termsOf(section.text)];
    const lead = termsOf(section.text.split(/[.:]\s/, 1)[0]);
    return { section, title, page, lead, text, counts: wanted.map((term) => occurrences([...page, ...text], term)) };
  });
  const meanLength = sections.reduce((sum, { text }) => sum + text.length, 0) / sections.length;
  const rarity = wanted.map((_, i) => Math.log(1 + sections.length / (1 + sections.filter(({ counts }) => counts[i]).length)));

  function score({ section, title, page, lead, text, counts }) {
    let sum = 0;
    wanted.forEach((term, i) => {
      const frequency = (2.2 * counts[i]) / (counts[i] + 1.2 * (0.25 + (0.75 * text.length) / meanLength));
      sum += rarity[i] * (frequency + (title.includes(term) ? 1.5 : page.includes(term) || lead.includes(term) ? 0.7 : 0));
    });
    const share = counts.filter(Boolean).length / wanted.length;
    return sum * share * (text.join(" ").includes(phrase) ? 1.3 : 1) * section.weight + quoteBonus(section, wanted);
  }
  return sections.map((s) => [score(s), s.section]).filter(([value]) => value > 0).sort(([a], [b]) => b - a).map(([, section]) => section);
}

function excerpt(text, query) {
  const wanted = termsOf(query);
  const matches = (sentence) => wanted.filter((term) => occurrences(termsOf(sentence), term)).length;
  const best = text.split(/(?<=[.?]) (?=[A-Z])|\n/).reduce((a, b) => (matches(b) > matches(a) ? b : a));
  return best.length > 300 ? `${best.slice(0, 300)}…` : best;
}

function show(query) {
  const found = search(query);
  document.querySelector("input[name=q]").value = query;
  document.getElementById("count").textContent =
    found.length > MAX_RESULTS ? `The best ${MAX_RESULTS} of ${found.length} sections:` : `Sections found: ${found.length}`;
  for (const { address, page, title, text } of found.slice(0, MAX_RESULTS)) {
    const item = document.createElement("li");
    item.append(Object.assign(document.createElement("a"), { href: address, textContent: title === page ? page : `${page} › ${title}` }),
                Object.assign(document.createElement("p"), { className: "context", textContent: excerpt(text, query) }));
    document.getElementById("results").append(item);
  }
}

show(new URLSearchParams(location.search).get("q") || "");
