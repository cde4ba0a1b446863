// Sphinx's weights for search results, except that the manual ranks above the pages for developers and the READMEs of the sources.
var Scorer = {
  score: ([page, , , , score]) => (page.includes("/") ? score / 100 : score),
  objNameMatch: 11,
  objPartialMatch: 6,
  objPrio: {},
  objPrioDefault: 0,
  title: 15,
  partialTitle: 7,
  term: 5,
  partialTerm: 2,
};
