"""Text as people save and type it: encodings, tables, numerals, formulas and misspellings."""
