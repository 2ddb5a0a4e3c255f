# Counts the words of a file, as CSV.
BEGIN { FS = "[^A-Za-z]+"; print "text,word,occurrences" }
{ for (i = 1; i <= NF; i++) if ($i != "") count[tolower($i)]++ }
END { for (word in count) print text "," word "," count[word] }
