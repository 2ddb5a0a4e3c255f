# Uses the endpoint through dbplyr and RPostgreSQL. The argument is its URL.
suppressPackageStartupMessages({
  library(DBI)
  library(dplyr)
})

url <- strsplit(commandArgs(trailingOnly = TRUE), "[:/@]+")[[1]]
db <- dbConnect(RPostgreSQL::PostgreSQL(), user = url[2], password = url[3], host = url[4], port = url[5], dbname = url[6])
stopifnot("sales" %in% dbListTables(db))
stopifnot(identical(dbGetQuery(db, "select id from sales where id > $1 and region = $2", list(7, "north"))$id, 8L))

north <- tbl(db, "sales") %>% filter(grepl("ort", region)) %>% transmute(id, share = round(as.numeric(id) / 7, 5)) %>% compute()
stopifnot(identical(north %>% arrange(desc(id)) %>% head(2) %>% pull(share), c(1.14286, 0.85714)))

frame <- data.frame(id = 1:3, x = c(37.61900194, NA, 1e20), name = c("a\tb", "it's", NA))
stopifnot(dbWriteTable(db, "by_r", frame, row.names = FALSE))
stopifnot(isTRUE(all.equal(tbl(db, "by_r") %>% arrange(id) %>% as.data.frame(), frame, tolerance = 0)))
stopifnot(identical(tbl(db, "by_r") %>% arrange(desc(x)) %>% pull(id), c(2L, 3L, 1L)))
